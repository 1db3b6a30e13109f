// SPDX-License-Identifier: Apache-2.0
#include "broker/net/write_queue.h"

namespace broker {

namespace {

// Chunks below this size are appended to the last chunk, which is cheaper than an extra iovec.
constexpr std::size_t kCopyBytes = 2048;

// The queue is compacted once at least this many chunks, and half of all chunks, have been written.
constexpr std::size_t kMaxWrittenChunks = 64;

}  // namespace

Chunk& WriteQueue::tail(std::size_t bytes) {
  if (chunks() == 0) return chunks_.emplace_back();
  if (!chunks_.back().has_room(bytes)) {
    bytes_before_last_ += chunks_.back().size();
    chunks_.emplace_back();
  }
  return chunks_.back();
}

void WriteQueue::push(Chunk chunk) {
  if (chunks() > 0) {
    if (chunk.size() < kCopyBytes && chunks_.back().has_room(chunk.size())) {
      chunks_.back().append(chunk.view());
      return;
    }
    bytes_before_last_ += chunks_.back().size();
  }
  chunks_.push_back(std::move(chunk));
}

std::span<const iovec> WriteQueue::pieces(std::span<iovec> room) const {
  std::size_t count = 0;
  std::size_t offset = first_offset_;
  for (std::size_t i = written_chunks_; i < chunks_.size() && count < room.size(); ++i) {
    const std::string_view bytes = chunks_[i].view().substr(offset);
    offset = 0;
    if (!bytes.empty()) room[count++] = {const_cast<char*>(bytes.data()), bytes.size()};
  }
  return room.first(count);
}

void WriteQueue::written(std::size_t bytes) {
  first_offset_ += bytes;
  while (chunks() > 0 && first_offset_ >= chunks_[written_chunks_].size()) {
    first_offset_ -= chunks_[written_chunks_].size();
    if (chunks() > 1) bytes_before_last_ -= chunks_[written_chunks_].size();
    chunks_[written_chunks_] = Chunk();  // frees its memory
    ++written_chunks_;
    // bytes_before_last_ excludes the last chunk, which is the only one left.
    if (chunks() == 1) bytes_before_last_ = 0;
  }

  if (written_chunks_ == chunks_.size()) {
    chunks_.clear();
    written_chunks_ = 0;
  } else if (written_chunks_ >= kMaxWrittenChunks && written_chunks_ * 2 >= chunks_.size()) {
    chunks_.erase(chunks_.begin(), chunks_.begin() + static_cast<std::ptrdiff_t>(written_chunks_));
    written_chunks_ = 0;
  }
}

void WriteQueue::clear() {
  chunks_.clear();
  written_chunks_ = 0;
  bytes_before_last_ = 0;
  first_offset_ = 0;
}

}  // namespace broker
