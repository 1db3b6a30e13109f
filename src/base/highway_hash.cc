// SPDX-License-Identifier: Apache-2.0
#include "base/highway_hash.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace base {

namespace {

static_assert(std::endian::native == std::endian::little);

std::array<std::uint64_t, 4> load_lanes(const void* packet) {
  std::array<std::uint64_t, 4> lanes{};
  std::memcpy(lanes.data(), packet, sizeof lanes);
  return lanes;
}

// Adds a fixed permutation of the 16 bytes in `from` to the two lanes at `to`.
void zipper_merge(const std::uint64_t* from, std::uint64_t* to) {
  const auto low = from[0];
  const auto high = from[1];
  to[0] += (((low & 0xff000000) | (high & 0xff00000000)) >> 24U) |
           (((low & 0xff0000000000) | (high & 0xff000000000000)) >> 16U) | (low & 0xff0000) |
           ((low & 0xff00) << 32U) | ((high & 0xff00000000000000) >> 8U) | (low << 56U);
  to[1] += (((high & 0xff000000) | (low & 0xff00000000)) >> 24U) | (high & 0xff0000) |
           ((high & 0xff0000000000) >> 16U) | ((high & 0xff00) << 24U) |
           ((low & 0xff000000000000) >> 8U) | ((high & 0xff) << 48U) | (low & 0xff00000000000000);
}

}  // namespace

HighwayHash::HighwayHash(const std::array<unsigned char, kKeyBytes>& key) {
  const auto lanes = load_lanes(key.data());
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    v0_[i] = mul0_[i] ^ lanes[i];
    v1_[i] = mul1_[i] ^ std::rotl(lanes[i], 32);
  }
}

void HighwayHash::update(const Lanes& lanes) {
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    v1_[i] += mul0_[i] + lanes[i];
    mul0_[i] ^= (v1_[i] & 0xffffffff) * (v0_[i] >> 32U);
    v0_[i] += mul1_[i];
    mul1_[i] ^= (v0_[i] & 0xffffffff) * (v1_[i] >> 32U);
  }
  zipper_merge(v1_.data(), v0_.data());
  zipper_merge(&v1_[2], &v0_[2]);
  zipper_merge(v0_.data(), v1_.data());
  zipper_merge(&v0_[2], &v1_[2]);
}

void HighwayHash::add(std::string_view bytes) {
  while (!bytes.empty()) {
    if (pending_bytes_ == 0 && bytes.size() >= sizeof(Packet)) {
      update(load_lanes(bytes.data()));
      bytes.remove_prefix(sizeof(Packet));
      continue;
    }
    const auto taken = bytes.copy(&pending_[pending_bytes_], sizeof(Packet) - pending_bytes_);
    bytes.remove_prefix(taken);
    pending_bytes_ = (pending_bytes_ + taken) % sizeof(Packet);
    if (pending_bytes_ == 0) update(load_lanes(pending_.data()));
  }
}

void HighwayHash::update_with_remainder() {
  const auto size = pending_bytes_;
  for (std::size_t i = 0; i < v0_.size(); ++i) {
    v0_[i] += (std::uint64_t{size} << 32U) + size;
    auto halves = std::bit_cast<std::array<std::uint32_t, 2>>(v1_[i]);
    for (auto& half : halves)
      half = std::rotl(half, static_cast<int>(size));
    v1_[i] = std::bit_cast<std::uint64_t>(halves);
  }

  const auto odd = size % 4;
  const auto whole = size - odd;
  Packet packet{};
  std::copy_n(pending_.begin(), whole, packet.begin());
  if (size >= 16) {
    std::copy_n(&pending_[size - 4], 4, &packet[28]);
  } else if (odd > 0) {
    packet[16] = pending_[whole];
    packet[17] = pending_[whole + odd / 2];
    packet[18] = pending_[size - 1];
  }
  update(load_lanes(packet.data()));
}

std::uint64_t HighwayHash::finish() {
  if (pending_bytes_ > 0) update_with_remainder();
  for (int round = 0; round < 4; ++round)
    update({std::rotl(v0_[2], 32),
            std::rotl(v0_[3], 32),
            std::rotl(v0_[0], 32),
            std::rotl(v0_[1], 32)});
  return v0_[0] + v1_[0] + mul0_[0] + mul1_[0];
}

}  // namespace base
