// SPDX-License-Identifier: Apache-2.0

// Compression of WebSocket messages, based on zlib.
#include "broker/websocket/deflate.h"

#include "broker/net/chunk.h"

#include <algorithm>
#include <limits>
#include <vector>

#include <zlib.h>

namespace broker {

namespace {

// A negative window size selects raw deflate data without a zlib header.
constexpr int kRawWindow = -MAX_WBITS;
constexpr int kMemory = 8;
constexpr std::size_t kStep = 16 * 1024;  // output buffer size per call of deflate()

// The empty block at the end of a flush, which is not part of a message.
constexpr std::string_view kFlushed("\x00\x00\xff\xff", 4);

// Max idle inflate states per thread. A message received in pieces uses one until it is complete.
constexpr std::size_t kMaxPooledStates = 8;

Bytef* as_zlib_bytes(char* bytes) {
  return reinterpret_cast<Bytef*>(bytes);
}

// zlib does not write to its input.
Bytef* as_zlib_bytes(const char* bytes) {
  return reinterpret_cast<Bytef*>(const_cast<char*>(bytes));
}

uInt as_uint(std::size_t bytes) {
  return static_cast<uInt>(std::min<std::size_t>(bytes, std::numeric_limits<uInt>::max()));
}

// The deflate state takes 256 KiB, so all connections of a thread share one instance.
class Deflater {
 public:
  Deflater() {
    // Best speed, as in nats-server.
    deflateInit2(&stream_, Z_BEST_SPEED, Z_DEFLATED, kRawWindow, kMemory, Z_DEFAULT_STRATEGY);
  }

  ~Deflater() { deflateEnd(&stream_); }

  Deflater(const Deflater&) = delete;
  Deflater& operator=(const Deflater&) = delete;

  std::size_t compress(std::span<const iovec> pieces, Chunk& out) {
    deflateReset(&stream_);
    std::size_t total = 0;
    for (const iovec& piece : pieces) {
      stream_.next_in = static_cast<Bytef*>(piece.iov_base);
      stream_.avail_in = as_uint(piece.iov_len);
      while (stream_.avail_in > 0)
        total += step(out, Z_NO_FLUSH);
    }
    for (std::size_t written = kStep; written == kStep;) {
      written = step(out, Z_SYNC_FLUSH);
      total += written;
    }
    return total;
  }

 private:
  std::size_t step(Chunk& out, int flush) {
    stream_.next_out = as_zlib_bytes(out.reserve(kStep));
    stream_.avail_out = kStep;
    deflate(&stream_, flush);
    const std::size_t written = kStep - stream_.avail_out;
    out.advance(written);
    return written;
  }

  z_stream stream_{};
};

}  // namespace

std::size_t deflate_message(std::span<const iovec> pieces, Chunk& out) {
  thread_local Deflater deflater;
  const std::size_t total = deflater.compress(pieces, out);
  out.shorten(kFlushed.size());
  return total - kFlushed.size();
}

struct Inflater::State {
  State() { inflateInit2(&stream, kRawWindow); }

  ~State() { inflateEnd(&stream); }

  State(const State&) = delete;
  State& operator=(const State&) = delete;

  void reset() {
    inflateReset(&stream);
    stream.avail_in = 0;
    ends = has_passed_tail = over = filled = false;
  }

  // Returns whether zlib has input left. After the last piece of a message, supplies the kFlushed
  // trailer that the sender omitted.
  bool has_input() {
    if (over) return false;
    if (stream.avail_in == 0 && ends && !has_passed_tail) {
      has_passed_tail = true;
      stream.next_in = as_zlib_bytes(kFlushed.data());
      stream.avail_in = static_cast<uInt>(kFlushed.size());
    }
    return stream.avail_in > 0;
  }

  z_stream stream{};
  bool ends = false;             // the last piece of the message was passed
  bool has_passed_tail = false;  // the kFlushed trailer was passed too
  bool over = false;             // the deflate stream has ended; further input is ignored
  bool filled = false;           // the last take() filled its buffer: more output may be pending
};

namespace {

// Idle inflate states of this thread, for reuse.
std::vector<std::unique_ptr<Inflater::State>>& state_pool() {
  thread_local std::vector<std::unique_ptr<Inflater::State>> states;
  return states;
}

}  // namespace

Inflater::Inflater() {
  auto& pool = state_pool();
  if (pool.empty()) {
    state_ = std::make_unique<State>();
    return;
  }
  state_ = std::move(pool.back());
  pool.pop_back();
  state_->reset();
}

Inflater::~Inflater() {
  if (state_pool().size() < kMaxPooledStates) state_pool().push_back(std::move(state_));
}

void Inflater::give(std::string_view piece, bool ends_message) {
  state_->stream.next_in = as_zlib_bytes(piece.data());
  state_->stream.avail_in = as_uint(piece.size());
  state_->ends = ends_message;
}

base::Result<std::size_t> Inflater::take(std::span<char> room) {
  State& state = *state_;
  std::size_t written = 0;
  while (written < room.size() && (state.has_input() || state.filled)) {
    state.stream.next_out = as_zlib_bytes(&room[written]);
    state.stream.avail_out = as_uint(room.size() - written);
    const int status = inflate(&state.stream, Z_SYNC_FLUSH);
    written = room.size() - state.stream.avail_out;
    state.filled = state.stream.avail_out == 0;
    if (status == Z_STREAM_END) {
      state.over = true;
      state.filled = false;
    } else if (status == Z_BUF_ERROR) {
      state.filled = false;
    } else if (status != Z_OK) {
      return base::Error(base::ErrorCode::invalid, "flate: corrupt input");
    }
  }
  return written;
}

bool Inflater::is_done() const {
  return state_->ends && (state_->over || (state_->has_passed_tail &&
                                           state_->stream.avail_in == 0 && !state_->filled));
}

}  // namespace broker
