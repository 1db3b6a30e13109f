// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/s2_reader.h"
#include "base/sha256.h"

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace backup {

// Returns the next bytes of a compressed archive, which stay valid until the next call. Returns none
// at the end.
using ReadChunk = std::function<base::Result<std::span<char>>()>;

// Tells how many bytes of a transfer are done. An error, such as a cancellation, ends the transfer.
using OnProgress = std::function<base::Result<void>(std::uint64_t bytes)>;

// The size and checksum of a compressed archive, or of its beginning.
struct Checksum {
  std::uint64_t bytes = 0;
  base::Sha256 digest = {};

  void add(std::string_view more) {
    bytes += more.size();
    digest.add(more);
  }
};

// A place at which an archive can be cut and continued.
struct CutPoint {
  Checksum kept = {};      // the S2 frames that end before the place
  std::string plain = {};  // the content of the next frame, up to the place
};

// Decompresses an archive in constant memory, and computes its checksum on the way. A returned view
// is valid until the next call. Reading beyond the end is an error. Not thread-safe.
class ArchiveInput {
 public:
  // `on_progress` counts decompressed bytes.
  explicit ArchiveInput(ReadChunk read_chunk, OnProgress on_progress = nullptr);

  base::Result<std::string_view> read(std::size_t size);
  base::Result<std::string_view> read_some(std::uint64_t max_size);  // at least one byte
  base::Result<void> skip(std::uint64_t size);
  base::Result<char> peek();
  base::Result<bool> is_at_end();

  std::uint64_t offset() const { return decoded_ - unread_.size(); }  // in decompressed bytes

  CutPoint cut_point() const;  // of the byte that peek() has just returned

  const Checksum& checksum() const { return read_; }

 private:
  base::Result<std::span<char>> read_compressed(std::size_t max_size);
  base::Result<void> decode_frame();

  const ReadChunk read_chunk_;
  const OnProgress on_progress_;
  std::span<char> compressed_;  // what is left of the latest chunk
  bool has_ended_ = false;
  Checksum read_;
  Checksum before_frame_;

  base::S2Reader decoder_;
  std::string_view frame_;   // the content of the latest frame, in `decoder_`
  std::string_view unread_;  // the end of `frame_`
  std::uint64_t decoded_ = 0;
  std::string joined_;  // for a read() that spans frames
};

// Returns `plain` as uncompressed S2 frames, which can follow those of an archive.
std::string to_s2_frames(std::string_view plain);

inline constexpr std::string_view kS2Identifier{"\xff\x06\0\0S2sTwO", 10};

}  // namespace backup
