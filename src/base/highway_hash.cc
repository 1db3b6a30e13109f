// SPDX-License-Identifier: Apache-2.0
#include "base/highway_hash.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace base {

namespace {

static_assert(std::endian::native == std::endian::little);

using Vector [[gnu::vector_size(32)]] = std::uint64_t;
using ByteVector [[gnu::vector_size(32)]] = unsigned char;

// Adds a fixed permutation of the bytes in each half of `from` to `to`.
[[gnu::always_inline]] inline void zipper_merge(const Vector& from, Vector& to) {
  const auto bytes = reinterpret_cast<ByteVector>(from);
  // clang-format off
  to += reinterpret_cast<Vector>(__builtin_shufflevector(bytes, bytes,
      3, 12, 2, 5, 14, 1, 15, 0, 11, 4, 10, 13, 9, 6, 8, 7,
      19, 28, 18, 21, 30, 17, 31, 16, 27, 20, 26, 29, 25, 22, 24, 23));
  // clang-format on
}

// `state` is a HighwayHash::State.
[[gnu::always_inline]] inline void mix_packets(void* state, std::string_view packets) {
  std::array<Vector, 4> vectors{};
  std::memcpy(vectors.data(), state, sizeof vectors);
  auto& [v0, v1, mul0, mul1] = vectors;
  for (std::size_t at = 0; at < packets.size(); at += sizeof(Vector)) {
    Vector packet{};
    std::memcpy(&packet, packets.data() + at, sizeof packet);
    v1 += mul0 + packet;
    mul0 ^= (v1 & 0xffffffffU) * (v0 >> 32U);
    v0 += mul1;
    mul1 ^= (v0 & 0xffffffffU) * (v1 >> 32U);
    zipper_merge(v1, v0);
    zipper_merge(v0, v1);
  }
  std::memcpy(state, vectors.data(), sizeof vectors);
}

#ifdef __x86_64__
[[gnu::target("avx2")]] void mix_packets_with_avx2(void* state, std::string_view packets) {
  mix_packets(state, packets);
}
#endif

}  // namespace

HighwayHash::HighwayHash(const std::array<unsigned char, kKeyBytes>& key) {
  const auto lanes = std::bit_cast<Lanes>(key);
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    state_.v0[i] = state_.mul0[i] ^ lanes[i];
    state_.v1[i] = state_.mul1[i] ^ std::rotl(lanes[i], 32);
  }
}

void HighwayHash::update(std::string_view packets) {
#ifdef __x86_64__
  if (__builtin_cpu_supports("avx2")) return mix_packets_with_avx2(&state_, packets);
#endif
  mix_packets(&state_, packets);
}

void HighwayHash::add(std::string_view bytes) {
  while (!bytes.empty()) {
    if (pending_bytes_ == 0 && bytes.size() >= sizeof(Packet)) {
      const auto whole = bytes.size() / sizeof(Packet) * sizeof(Packet);
      update(bytes.substr(0, whole));
      bytes.remove_prefix(whole);
      continue;
    }
    const auto taken = bytes.copy(&pending_[pending_bytes_], sizeof(Packet) - pending_bytes_);
    bytes.remove_prefix(taken);
    pending_bytes_ = (pending_bytes_ + taken) % sizeof(Packet);
    if (pending_bytes_ == 0) update(std::string_view(pending_));
  }
}

void HighwayHash::update_with_remainder() {
  const auto size = pending_bytes_;
  for (std::size_t i = 0; i < state_.v0.size(); ++i) {
    state_.v0[i] += (std::uint64_t{size} << 32U) + size;
    auto halves = std::bit_cast<std::array<std::uint32_t, 2>>(state_.v1[i]);
    for (auto& half : halves)
      half = std::rotl(half, static_cast<int>(size));
    state_.v1[i] = std::bit_cast<std::uint64_t>(halves);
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
  update(std::string_view(packet));
}

std::uint64_t HighwayHash::finish() {
  if (pending_bytes_ > 0) update_with_remainder();
  const auto& [v0, v1, mul0, mul1] = state_;
  for (int round = 0; round < 4; ++round) {
    const Lanes rotated = {
        std::rotl(v0[2], 32), std::rotl(v0[3], 32), std::rotl(v0[0], 32), std::rotl(v0[1], 32)};
    update(std::string_view(std::bit_cast<Packet>(rotated)));
  }
  return v0[0] + v1[0] + mul0[0] + mul1[0];
}

}  // namespace base
