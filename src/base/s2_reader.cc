// SPDX-License-Identifier: Apache-2.0
#include "base/s2_reader.h"

#include "base/crc32c.h"
#include "base/s2_block.h"

#include <algorithm>
#include <utility>

namespace base {

namespace {

constexpr unsigned kFirstSkippable = 0x80;
constexpr unsigned kIdentifier = 0xFF;

constexpr std::string_view kName = "S2sTwO";
constexpr std::string_view kSnappyName = "sNaPpY";

constexpr std::size_t kMaxPlainBytes = 4 * 1024 * 1024;  // max uncompressed size of an S2 block
constexpr std::size_t kMaxChunkBytes = kMaxPlainBytes + kMaxPlainBytes / 6 + 64;

std::size_t read_little_endian(const char* at, std::size_t bytes) {
  std::size_t value = 0;
  for (std::size_t i = 0; i < bytes; ++i)
    value |= static_cast<std::size_t>(static_cast<unsigned char>(at[i])) << (8 * i);
  return value;
}

Error corrupt_stream() {
  return {ErrorCode::invalid, "s2: corrupt input"};
}

}  // namespace

std::uint32_t s2_checksum(std::string_view bytes) {
  const std::uint32_t crc = crc32c(bytes);
  return ((crc >> 15U) | (crc << 17U)) + 0xA282EAD8U;
}

Result<std::size_t> S2Reader::read(std::span<char>& input, std::span<char> room) {
  std::size_t written = 0;
  while (true) {
    const std::size_t fits = std::min(plain_.size() - returned_, room.size() - written);
    std::copy_n(plain_.begin() + static_cast<std::ptrdiff_t>(returned_),
                fits,
                room.begin() + static_cast<std::ptrdiff_t>(written));
    written += fits;
    returned_ += fits;
    if (written == room.size() || input.empty()) return written;
    TRY(fill(input));
  }
}

Result<std::string_view> S2Reader::read_in_place(std::span<char>& input) {
  TRY(fill(input));
  return std::string_view(plain_).substr(std::exchange(returned_, plain_.size()));
}

Result<void> S2Reader::fill(std::span<char>& input) {
  while (!input.empty() && !has_buffered_output()) {
    if (skip_ > 0) {
      const std::size_t skipped = std::min(skip_, input.size());
      input = input.subspan(skipped);
      skip_ -= skipped;
      continue;
    }

    const std::size_t expected = chunk_.size() < kHeadBytes ? kHeadBytes : chunk_bytes();
    const std::size_t taken = std::min(expected - chunk_.size(), input.size());
    chunk_.insert(chunk_.end(), input.begin(), input.begin() + static_cast<std::ptrdiff_t>(taken));
    input = input.subspan(taken);
    if (chunk_.size() < expected) continue;
    if (expected == kHeadBytes) TRY(open_chunk());
    if (chunk_.size() >= kHeadBytes && chunk_.size() == chunk_bytes()) TRY(read_chunk());
  }
  return {};
}

std::size_t S2Reader::chunk_bytes() const {
  return kHeadBytes + read_little_endian(&chunk_[1], 3);
}

// Handles a complete chunk header: fails if the chunk is too long or of an unknown type, skips it
// if it is skippable.
Result<void> S2Reader::open_chunk() {
  const auto kind = static_cast<unsigned char>(chunk_[0]);
  const std::size_t bytes = read_little_endian(&chunk_[1], 3);
  if (!has_identifier_ && kind != kIdentifier) return corrupt_stream();
  if (kind == kIdentifier) {
    if (bytes != kName.size()) return corrupt_stream();
  } else if (kind == kS2CompressedChunk || kind == kS2UncompressedChunk) {
    if (bytes < kS2ChecksumBytes || bytes > kMaxChunkBytes) return corrupt_stream();
  } else if (kind < kFirstSkippable) {
    return Error(ErrorCode::invalid, "s2: unsupported input");
  } else {
    skip_ = bytes;
    chunk_.clear();
  }
  return {};
}

Result<void> S2Reader::read_chunk() {
  const auto kind = static_cast<unsigned char>(chunk_[0]);
  std::string_view body(chunk_.data() + kHeadBytes, chunk_.size() - kHeadBytes);
  if (kind == kIdentifier) {
    if (body != kName && body != kSnappyName) return corrupt_stream();
    has_identifier_ = true;
    chunk_.clear();
    return {};
  }

  const auto crc = static_cast<std::uint32_t>(read_little_endian(body.data(), kS2ChecksumBytes));
  body.remove_prefix(kS2ChecksumBytes);
  if (kind == kS2CompressedChunk) {
    TRY(decompress_block(body, kMaxPlainBytes, plain_));
    returned_ = 0;
  } else {
    if (body.size() > kMaxPlainBytes) return corrupt_stream();
    plain_.swap(chunk_);
    returned_ = kHeadBytes + kS2ChecksumBytes;
  }

  chunk_.clear();
  if (s2_checksum(std::string_view(plain_).substr(returned_)) != crc) return corrupt_stream();
  return {};
}

}  // namespace base
