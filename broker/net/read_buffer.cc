// SPDX-License-Identifier: Apache-2.0
#include "broker/net/read_buffer.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

namespace broker {

namespace {

char* shared_buffer() {
  thread_local const auto buffer = std::make_unique_for_overwrite<char[]>(ReadBuffer::kSharedBytes);
  return buffer.get();  // NOLINT(clang-analyzer-cplusplus.NewDelete): freed when the thread ends
}

}  // namespace

ReadBuffer::~ReadBuffer() {
  if (own_block_.bytes > 0) recycle_block(std::move(own_block_));
}

std::span<char> ReadBuffer::room(std::size_t expected) {
  const std::size_t remaining = unread_.size();
  const std::size_t needed = std::max(expected, remaining + 1);
  if (needed <= kSharedBytes) {
    char* const buffer = shared_buffer();
    if (remaining > 0) std::memcpy(buffer, unread_.data(), remaining);
    reading_ = buffer;
    return {buffer + remaining, kSharedBytes - remaining};
  }

  // An incomplete line doubles the buffer. A payload is read exactly to its end, since anything
  // after it would have to be moved.
  const bool fits = own_block_.bytes >= needed && unread_.data() == own_block_.data.get();
  if (!fits) move_to_own_block(expected > 0 ? needed : 2 * needed);
  reading_ = own_block_.data.get();
  return {own_block_.data.get() + remaining,
          (expected > remaining ? expected : own_block_.bytes) - remaining};
}

void ReadBuffer::filled(std::size_t bytes) {
  unread_ = {reading_, unread_.size() + bytes};
}

void ReadBuffer::consume(std::size_t bytes, std::size_t expected) {
  unread_.remove_prefix(bytes);
  const char* const own_begin = own_block_.data.get();
  if (unread_.empty()) {
    if (own_block_.bytes > 0) recycle_block(std::exchange(own_block_, {}));
  } else if (unread_.data() < own_begin || unread_.data() >= own_begin + own_block_.bytes) {
    move_to_own_block(std::max(expected, unread_.size()));
  }
}

// Moves the unconsumed bytes to the front of a buffer owned by this object.
void ReadBuffer::move_to_own_block(std::size_t capacity) {
  if (capacity <= own_block_.bytes) {
    std::memmove(own_block_.data.get(), unread_.data(), unread_.size());
  } else {
    Block block = allocate_block(capacity);
    std::memcpy(block.data.get(), unread_.data(), unread_.size());
    std::swap(own_block_.data, block.data);
    std::swap(own_block_.bytes, block.bytes);
    if (block.bytes > 0) recycle_block(std::move(block));
  }
  unread_ = {own_block_.data.get(), unread_.size()};
}

}  // namespace broker
