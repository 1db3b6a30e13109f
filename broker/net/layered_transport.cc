// SPDX-License-Identifier: Apache-2.0
#include "broker/net/layered_transport.h"

#include <algorithm>
#include <array>
#include <utility>

namespace broker {

namespace {

// Max bytes encoded at once, so that a full socket is noticed in between.
constexpr std::size_t kMaxEncodeBytes = 256 * 1024;
constexpr std::size_t kPieces = 64;

// Returns the part of `pieces` that starts at byte `at`, limited to kMaxEncodeBytes.
std::span<const iovec> next_pieces(std::span<const iovec> pieces,
                                   std::size_t at,
                                   std::span<iovec> room) {
  std::size_t count = 0;
  std::size_t remaining = kMaxEncodeBytes;
  for (const iovec& piece : pieces) {
    const std::size_t skipped = std::min(at, piece.iov_len);
    at -= skipped;
    const std::size_t taken = std::min(piece.iov_len - skipped, remaining);
    if (taken == 0) continue;
    if (count == room.size()) break;
    room[count++] = {static_cast<char*>(piece.iov_base) + skipped, taken};
    remaining -= taken;
    if (remaining == 0) break;
  }
  return room.first(count);
}

}  // namespace

LayeredTransport::LayeredTransport(EventLoop& loop,
                                   std::unique_ptr<Transport> below,
                                   TransportHandler& handler,
                                   std::size_t read_bytes,
                                   std::string_view initial_input)
    : loop_(loop),
      below_(std::move(below)),
      handler_(&handler),
      in_place_(read_bytes == 0),
      read_buffer_(std::max(read_bytes, initial_input.size())) {
  below_->set_handler(*this);
  std::copy(initial_input.begin(), initial_input.end(), read_buffer_.begin());
  input_ = std::span<char>(read_buffer_).first(initial_input.size());
}

LayeredTransport::~LayeredTransport() {
  *alive_ = false;
  loop_.cancel(*this);
  if (handler_ != nullptr) below_->close();
}

// Runs the task in a later iteration, unless this transport is destroyed first.
void LayeredTransport::run_later(Task task) {
  loop_.post([alive = alive_, task = std::move(task)] {
    if (*alive) task();
  });
}

// ---- writing

Transport::Written LayeredTransport::write(std::span<const iovec> pieces) {
  if (!send_encoded()) return {0, IoError::failed};
  if (is_full()) return {};

  Written written{std::exchange(unreported_, 0), IoError::none};
  for (std::size_t at = written.bytes;;) {
    std::array<iovec, kPieces> room;  // NOLINT(cppcoreguidelines-pro-type-member-init)
    const auto next = next_pieces(pieces, at, room);
    if (next.empty()) return written;
    std::size_t bytes = 0;
    for (const iovec& piece : next)
      bytes += piece.iov_len;
    encode(next, bytes, encoded_);
    at += bytes;

    if (!send_encoded()) return {written.bytes, IoError::failed};
    if (is_full()) {
      unreported_ = bytes;
      return written;
    }
    written.bytes += bytes;
  }
}

// Sends encoded output, then pending control data. Returns false if the socket failed.
bool LayeredTransport::send_encoded() {
  while (true) {
    if (!is_full()) {
      encoded_ = Chunk();
      sent_ = 0;
      if (control_data_.empty()) return true;
      encoded_.append(std::exchange(control_data_, {}));
    }
    const std::string_view rest = encoded_.view().substr(sent_);
    const iovec piece{const_cast<char*>(rest.data()), rest.size()};
    const Written written = below_->write({&piece, 1});
    if (written.error != IoError::none) return false;
    sent_ += written.bytes;
    if (is_full()) return true;
  }
}

void LayeredTransport::send_control(std::string_view bytes) {
  control_data_ += bytes;
  if (send_encoded() && is_full()) wait_below();
}

void LayeredTransport::wait_writable() {
  writable_requested_ = true;
  wait_below();
}

void LayeredTransport::wait_below() {
  if (std::exchange(waiting_below_, true)) return;
  below_->wait_writable();
}

void LayeredTransport::on_writable() {
  waiting_below_ = false;
  // An error is reported by the next write or read.
  if (send_encoded() && is_full()) return wait_below();
  if (std::exchange(writable_requested_, false)) handler_->on_writable();
}

void LayeredTransport::close() {
  if (handler_ == nullptr) return;
  handler_ = nullptr;
  *alive_ = false;
  loop_.cancel(*this);
  control_data_ += close_message();
  send_encoded();
  below_->close();
}

// ---- reading

void LayeredTransport::start_read() {
  read_requested_ = true;
  if (is_decoding_) return;
  if (!input_.empty() || has_buffered_output() || is_ended()) {
    run_later([this] { resume_decoding(); });
  } else {
    read_below();
  }
}

void LayeredTransport::read_below() {
  if (std::exchange(reading_below_, true)) return;
  below_->start_read();
}

std::span<char> LayeredTransport::read_room() {
  if (!in_place_) return read_buffer_;
  room_ = handler_->read_room();
  return room_;
}

void LayeredTransport::on_read(std::size_t bytes, IoError error) {
  reading_below_ = false;
  input_ = (in_place_ ? room_ : std::span<char>(read_buffer_)).first(bytes);
  below_error_ = error;
  resume_decoding();
}

void LayeredTransport::on_failure_reason(const std::string& reason) {
  handler_->on_failure_reason(reason);
}

void LayeredTransport::on_secured(const TlsPeer& peer) {
  handler_->on_secured(peer);
}

// Decodes input for the handler while it reads and input is available.
void LayeredTransport::resume_decoding() {
  if (is_decoding_ || handler_ == nullptr) return;
  const auto alive = alive_;
  is_decoding_ = true;
  while (*alive && read_requested_ && !is_ended()) {
    // In-place decoding reuses the buffer that holds the input; the output is never longer.
    if (!in_place_ || input_.empty()) room_ = handler_->read_room();
    const std::size_t bytes_read = decode(input_, room_);
    if (bytes_read == 0) break;
    read_requested_ = false;
    handler_->on_read(bytes_read, IoError::none);
  }

  if (!*alive) return;
  is_decoding_ = false;
  if (!read_requested_) return;
  // Deferred, so that responses to earlier input are written before the end of the stream is
  // reported.
  if (is_ended()) return loop_.on_iteration_end(*this, EventLoop::Phase::write);
  if (below_error_ != IoError::none) return fail(below_error_);
  read_below();
}

void LayeredTransport::end(IoError error) {
  ended_ = error;
}

void LayeredTransport::end_with_error(const std::string& reason) {
  handler_->on_failure_reason(reason);
  end(IoError::failed);
}

void LayeredTransport::on_iteration_end() {
  if (read_requested_) fail(ended_);
}

void LayeredTransport::fail(IoError error) {
  read_requested_ = false;
  handler_->on_read(0, error);
}

}  // namespace broker
