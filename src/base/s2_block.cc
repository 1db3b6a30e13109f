// SPDX-License-Identifier: Apache-2.0
#include "base/s2_block.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

namespace base {

namespace {

// Element types: the two lowest bits of an element's first byte.
constexpr unsigned kLiteral = 0;
constexpr unsigned kCopy1 = 1;
constexpr unsigned kCopy2 = 2;

unsigned octet(char byte) {
  return static_cast<unsigned char>(byte);
}

// ---- compression

constexpr int kMaxTableBits = 14;
constexpr int kMinTableBits = 8;
constexpr std::size_t kMinMatchBytes = 4;
// No match starts in the last bytes, so that 8-byte loads stay in bounds.
constexpr std::size_t kTail = 15;

std::uint32_t load4(const char* at) {
  std::uint32_t value = 0;
  std::memcpy(&value, at, sizeof value);
  return value;
}

void put_byte(std::vector<char>& out, std::size_t byte) {
  out.push_back(static_cast<char>(byte & 0xFFU));
}

void put_literal(std::vector<char>& out, std::string_view text) {
  if (text.empty()) return;
  const std::size_t n = text.size() - 1;
  if (n < 60) {
    put_byte(out, n << 2U | kLiteral);
  } else if (n < 256) {
    put_byte(out, 60U << 2U | kLiteral);
    put_byte(out, n);
  } else {
    put_byte(out, 61U << 2U | kLiteral);
    put_byte(out, n);
    put_byte(out, n >> 8U);
  }
  out.insert(out.end(), text.begin(), text.end());
}

void put_copy2(std::vector<char>& out, std::size_t distance, std::size_t length) {
  put_byte(out, (length - 1) << 2U | kCopy2);
  put_byte(out, distance);
  put_byte(out, distance >> 8U);
}

void put_copy(std::vector<char>& out, std::size_t distance, std::size_t length) {
  for (; length >= 68; length -= 64)
    put_copy2(out, distance, 64);
  if (length > 64) {
    put_copy2(out, distance, 60);
    length -= 60;
  }
  if (length >= 12 || distance >= 2048) return put_copy2(out, distance, length);
  put_byte(out, (distance >> 8U) << 5U | (length - 4) << 2U | kCopy1);
  put_byte(out, distance);
}

// Hash table from four bytes to their last position in a block. Its size depends on the size of the
// block.
class HashTable {
 public:
  explicit HashTable(std::size_t bytes)  // NOLINT(cppcoreguidelines-pro-type-member-init)
      : bits_(std::clamp(std::bit_width(bytes), kMinTableBits, kMaxTableBits)) {
    std::fill_n(
        positions_.begin(), std::size_t{1} << static_cast<unsigned>(bits_), std::uint16_t{0});
  }

  std::size_t exchange(const char* at, std::size_t position) {
    const std::uint32_t hash = (load4(at) * 0x1E35A7BDU) >> static_cast<unsigned>(32 - bits_);
    return std::exchange(positions_[hash], static_cast<std::uint16_t>(position));
  }

 private:
  const int bits_;
  // The constructor initializes the part that is used.
  std::array<std::uint16_t, 1U << kMaxTableBits> positions_;
};

std::size_t match_length(std::string_view bytes, std::size_t from, std::size_t at) {
  std::size_t length = 0;
  for (; at + length + sizeof(std::uint64_t) <= bytes.size(); length += sizeof(std::uint64_t)) {
    std::uint64_t one = 0;
    std::uint64_t other = 0;
    std::memcpy(&one, &bytes[from + length], sizeof one);
    std::memcpy(&other, &bytes[at + length], sizeof other);
    if (one == other) continue;
    return length + static_cast<std::size_t>(std::countr_zero(one ^ other)) / 8;
  }
  while (at + length < bytes.size() && bytes[from + length] == bytes[at + length])
    ++length;
  return length;
}

// ---- decompression

Error corrupt() {
  return {ErrorCode::invalid, "s2: corrupt input"};
}

class BlockReader {
 public:
  BlockReader(std::string_view block, std::vector<char>& out) : rest_(block), out_(out) {}

  Result<void> read(std::size_t max_bytes) {
    std::uint64_t size = 0;
    for (unsigned shift = 0;; shift += 7) {
      if (rest_.empty() || shift > 28) return corrupt();
      const unsigned byte = read_byte();
      size |= static_cast<std::uint64_t>(byte & 0x7FU) << shift;
      if ((byte & 0x80U) == 0) break;
    }
    if (size > max_bytes) return corrupt();
    out_.resize(static_cast<std::size_t>(size));
    while (!rest_.empty()) {
      if (!read_element()) return corrupt();
    }
    if (written_ != out_.size()) return corrupt();
    return {};
  }

 private:
  unsigned read_byte() {
    const unsigned byte = octet(rest_.front());
    rest_.remove_prefix(1);
    return byte;
  }

  // Reads a little-endian number of `bytes` bytes.
  bool read_integer(std::size_t bytes, std::size_t& value) {
    if (rest_.size() < bytes) return false;
    value = 0;
    for (std::size_t i = 0; i < bytes; ++i)
      value |= static_cast<std::size_t>(read_byte()) << (8 * i);
    return true;
  }

  bool read_element() {
    const unsigned tag = read_byte();
    switch (tag & 3U) {
      case kLiteral:
        return read_literal(tag >> 2U);
      case kCopy1:
        return read_copy1(tag);
      case kCopy2:
        return read_integer(2, distance_) && copy((tag >> 2U) + 1);
      default:
        return read_integer(4, distance_) && copy((tag >> 2U) + 1);
    }
  }

  bool read_literal(std::size_t length) {
    if (length >= 60 && !read_integer(length - 59, length)) return false;
    ++length;
    if (length > rest_.size() || length > out_.size() - written_) return false;
    std::memcpy(&out_[written_], rest_.data(), length);
    rest_.remove_prefix(length);
    written_ += length;
    return true;
  }

  // S2 extension of Snappy: distance 0 repeats the last distance and allows longer copies.
  bool read_copy1(unsigned tag) {
    std::size_t low = 0;
    if (!read_integer(1, low)) return false;
    std::size_t length = (tag >> 2U) & 7U;
    const std::size_t distance = (tag & 0xE0U) << 3U | low;
    if (distance != 0) {
      distance_ = distance;
      return copy(length + 4);
    }
    if (length >= 5) {
      const std::size_t bytes = length - 4;
      constexpr std::array<std::size_t, 4> kLengthOffsets = {0, 4, 256, 65536};
      if (!read_integer(bytes, length)) return false;
      length += kLengthOffsets[bytes];
    }
    return copy(length + 4);
  }

  bool copy(std::size_t length) {
    if (distance_ == 0 || distance_ > written_ || length > out_.size() - written_) return false;
    char* to = &out_[written_];
    const char* from = to - distance_;
    if (distance_ >= length) {
      std::memcpy(to, from, length);
    } else {
      // The ranges overlap: bytes written here are copied again.
      for (std::size_t i = 0; i < length; ++i)
        to[i] = from[i];
    }
    written_ += length;
    return true;
  }

  std::string_view rest_;
  std::vector<char>& out_;
  std::size_t written_ = 0;
  std::size_t distance_ = 0;  // of the last copy element
};

}  // namespace

// Greedy matching; the step size grows while no match is found.
void compress_block(std::string_view bytes, std::vector<char>& out) {
  for (std::size_t size = bytes.size();; size >>= 7U) {
    put_byte(out, size < 0x80 ? size : (size & 0x7FU) | 0x80U);
    if (size < 0x80) break;
  }

  std::size_t literal_start = 0;
  if (bytes.size() > kTail) {
    HashTable table(bytes.size());
    const std::size_t end = bytes.size() - kTail;
    for (std::size_t at = 1; at < end;) {
      const std::size_t from = table.exchange(&bytes[at], at);
      if (from >= at || load4(&bytes[from]) != load4(&bytes[at])) {
        at += 1 + ((at - literal_start) >> 5U);
        continue;
      }

      const std::size_t length =
          kMinMatchBytes + match_length(bytes, from + kMinMatchBytes, at + kMinMatchBytes);
      put_literal(out, bytes.substr(literal_start, at - literal_start));
      put_copy(out, at - from, length);
      at += length;
      literal_start = at;
      if (at < end) table.exchange(&bytes[at - 1], at - 1);
    }
  }
  put_literal(out, bytes.substr(literal_start));
}

Result<void> decompress_block(std::string_view block,
                              std::size_t max_bytes,
                              std::vector<char>& out) {
  return BlockReader(block, out).read(max_bytes);
}

}  // namespace base
