// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/blocks.h"

#include <cstddef>
#include <span>
#include <string_view>

namespace broker {

// Input of a connection that is not parsed yet.
//
// All connections of a thread read into one shared buffer, one after another, and parse the input
// there: it stays in the CPU cache, and idle connections hold no memory. Only an incomplete
// operation is copied to a buffer of its own until the rest arrives. So is a payload that exceeds
// the shared buffer.
//
//   connection.input.filled(recv(socket, connection.input.room(wanted)));
//   connection.input.consume(understood(connection.input.unconsumed()), wanted);
//
// Not thread-safe. Calls of room(), filled() and consume() must not be interleaved with those of
// another buffer of the thread.
class ReadBuffer {
 public:
  ReadBuffer() = default;
  ReadBuffer(const ReadBuffer&) = delete;
  ReadBuffer& operator=(const ReadBuffer&) = delete;
  ~ReadBuffer();

  static constexpr std::size_t kSharedBytes = 128 * 1024;

  // Returns the unparsed input. Unless consume() is called first, the next room() call on any of
  // this thread's buffers invalidates the data.
  std::string_view unconsumed() const { return unread_; }

  // Returns the buffer for the next read. `expected`: length of the operation at the start of
  // unconsumed(), if known; 0 otherwise.
  std::span<char> room(std::size_t expected);
  void filled(std::size_t bytes);  // number of bytes read into room()

  // Discards the first `bytes` of unconsumed() and keeps the rest. `expected` is the length of the
  // next operation, or 0 if unknown.
  void consume(std::size_t bytes, std::size_t expected = 0);

 private:
  void move_to_own_block(std::size_t capacity);

  std::string_view unread_ = {};
  const char* reading_ = nullptr;  // start of unconsumed() after room() is filled
  Block own_block_ = {};
};

}  // namespace broker
