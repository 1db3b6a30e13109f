// SPDX-License-Identifier: Apache-2.0
#include "backup/archive_input.h"

#include "base/s2_block.h"

#include <algorithm>
#include <array>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

Error incomplete_archive() {
  return {ErrorCode::protocol, "the archive is incomplete"};
}

void append_little_endian(std::string& out, std::size_t value, std::size_t bytes) {
  for (std::size_t i = 0; i < bytes; ++i)
    out += static_cast<char>(value >> (8 * i));
}

}  // namespace

ArchiveInput::ArchiveInput(ReadChunk read_chunk, OnProgress on_progress)
    : read_chunk_(std::move(read_chunk)), on_progress_(std::move(on_progress)) {}

Result<std::span<char>> ArchiveInput::read_compressed(std::size_t max_size) {
  if (compressed_.empty() && !has_ended_) {
    compressed_ = TRY(read_chunk_());
    has_ended_ = compressed_.empty();
  }
  if (has_ended_ && max_size > 0) return incomplete_archive();
  const auto taken = compressed_.first(std::min(max_size, compressed_.size()));
  compressed_ = compressed_.subspan(taken.size());
  read_.add({taken.data(), taken.size()});
  return taken;
}

Result<void> ArchiveInput::decode_frame() {
  before_frame_ = read_;
  std::array<char, 4> head{};  // the type and the length
  for (auto& byte : head)
    byte = TRY(read_compressed(1)).front();
  std::size_t left = 0;
  for (std::size_t i = head.size() - 1; i > 0; --i)
    left = left << 8U | static_cast<unsigned char>(head[i]);

  // The decoder returns the content at once, after the frame's last byte.
  for (std::span<char> input(head);; left -= input.size()) {
    frame_ = unread_ = TRY(decoder_.read_in_place(input));
    if (left == 0) break;
    input = TRY(read_compressed(left));
  }
  decoded_ += frame_.size();
  return on_progress_ ? on_progress_(decoded_) : Result<void>();
}

Result<bool> ArchiveInput::is_at_end() {
  while (unread_.empty()) {
    TRY(read_compressed(0));
    if (has_ended_) return true;
    TRY(decode_frame());
  }
  return false;
}

Result<char> ArchiveInput::peek() {
  if (TRY(is_at_end())) return incomplete_archive();
  return unread_.front();
}

Result<std::string_view> ArchiveInput::read_some(std::uint64_t max_size) {
  if (unread_.empty()) TRY(peek());
  const auto taken = unread_.substr(0, max_size);
  unread_.remove_prefix(taken.size());
  return taken;
}

Result<std::string_view> ArchiveInput::read(std::size_t size) {
  if (size > 0 && size <= unread_.size()) return read_some(size);
  joined_.clear();
  while (joined_.size() < size)
    joined_ += TRY(read_some(size - joined_.size()));
  return std::string_view(joined_);
}

Result<void> ArchiveInput::skip(std::uint64_t size) {
  while (size > 0)
    size -= TRY(read_some(size)).size();
  return {};
}

CutPoint ArchiveInput::cut_point() const {
  return {.kept = before_frame_,
          .plain = std::string(frame_.substr(0, frame_.size() - unread_.size()))};
}

std::string to_s2_frames(std::string_view plain) {
  std::string frames;
  while (!plain.empty()) {
    const auto block = plain.substr(0, base::kMaxBlockBytes);
    plain.remove_prefix(block.size());
    append_little_endian(frames, base::kS2UncompressedChunk, 1);
    append_little_endian(frames, base::kS2ChecksumBytes + block.size(), 3);
    append_little_endian(frames, base::s2_checksum(block), base::kS2ChecksumBytes);
    frames += block;
  }
  return frames;
}

}  // namespace backup
