// SPDX-License-Identifier: Apache-2.0
#include "broker/s2/stream.h"

#include <algorithm>

namespace broker {

namespace {

constexpr std::string_view kBegin("\xff\x06\x00\x00S2sTwO", 10);

// Smaller data is never compressed.
constexpr std::size_t kMinCompressBytes = 32;

void put_little_endian(Chunk& out, std::size_t value, std::size_t bytes) {
  char* to = out.reserve(bytes);
  for (std::size_t i = 0; i < bytes; ++i)
    to[i] = static_cast<char>((value >> (8 * i)) & 0xFFU);
  out.advance(bytes);
}

// Thread-local buffer for one call.
std::vector<char>& compressed_buffer() {
  thread_local std::vector<char> bytes;
  bytes.clear();
  return bytes;
}

std::vector<char>& input_buffer() {
  thread_local std::vector<char> bytes;
  bytes.clear();
  return bytes;
}

}  // namespace

void S2Writer::write(std::span<const iovec> pieces, Chunk& out) {
  if (!std::exchange(has_written_identifier_, true)) out.append(kBegin);
  std::vector<char>& block = input_buffer();
  for (const iovec& piece : pieces) {
    std::string_view text(static_cast<const char*>(piece.iov_base), piece.iov_len);
    while (!text.empty()) {
      const auto fits = std::min(text.size(), base::kMaxBlockBytes - block.size());
      block.insert(block.end(), text.begin(), text.begin() + static_cast<std::ptrdiff_t>(fits));
      text.remove_prefix(fits);
      if (block.size() < base::kMaxBlockBytes) continue;
      write_block({block.data(), block.size()}, out);
      block.clear();
    }
  }
  if (!block.empty()) write_block({block.data(), block.size()}, out);
}

void S2Writer::write_block(std::string_view bytes, Chunk& out) {
  std::vector<char>& compressed = compressed_buffer();
  const bool tried = level_ == S2Level::compressed && bytes.size() >= kMinCompressBytes;
  if (tried) base::compress_block(bytes, compressed);
  // Data is stored uncompressed unless compression saves more than an eighth.
  const bool worth_it = tried && compressed.size() < bytes.size() - bytes.size() / 8;
  const std::string_view body =
      worth_it ? std::string_view(compressed.data(), compressed.size()) : bytes;
  put_little_endian(out, worth_it ? base::kS2CompressedChunk : base::kS2UncompressedChunk, 1);
  put_little_endian(out, body.size() + base::kS2ChecksumBytes, 3);
  put_little_endian(out, base::s2_checksum(bytes), base::kS2ChecksumBytes);
  out.append(body);
}

}  // namespace broker
