// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

// The S2 stream format: chunks with a type, a length and a checksum.
//
//   ff 06 00 00 53 32 73 54 77 4f         stream identifier: "S2sTwO"
//   00 <length, 3 bytes> <crc> <block>    compressed data
//   01 <length, 3 bytes> <crc> <bytes>    uncompressed data
//
// Source: google/snappy framing_format.txt; github.com/klauspost/compress/s2. Not thread-safe.
namespace base {

inline constexpr unsigned kS2CompressedChunk = 0x00;
inline constexpr unsigned kS2UncompressedChunk = 0x01;
inline constexpr std::size_t kS2ChecksumBytes = 4;

// Computes the checksum of an S2 chunk from its uncompressed content.
std::uint32_t s2_checksum(std::string_view bytes);

class S2Reader {
 public:
  // Consumes `input` and writes decompressed data to `room`. Returns the number of bytes written; 0
  // means that more input is needed. Fails if the input is not a valid S2 stream.
  Result<std::size_t> read(std::span<char>& input, std::span<char> room);

  // Like read(), but without a copy: consumes `input` up to the end of the next chunk with content, and
  // returns that content. It is valid until the next call.
  Result<std::string_view> read_in_place(std::span<char>& input);

  bool has_buffered_output() const { return returned_ < plain_.size(); }

 private:
  static constexpr std::size_t kHeadBytes = 4;

  std::size_t chunk_bytes() const;            // size of the current chunk, whose header is complete
  Result<void> fill(std::span<char>& input);  // until there is output, or no more input
  Result<void> open_chunk();
  Result<void> read_chunk();

  std::vector<char> chunk_;      // the incomplete chunk, with its header
  std::size_t skip_ = 0;         // remaining bytes of a skippable chunk
  std::vector<char> plain_;      // ends with the content of the last chunk
  std::size_t returned_ = 0;     // where the output in plain_ begins
  bool has_identifier_ = false;  // the stream identifier was read
};

}  // namespace base
