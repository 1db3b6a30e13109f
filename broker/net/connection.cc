// SPDX-License-Identifier: Apache-2.0
#include "broker/net/connection.h"

#include <array>
#include <utility>

namespace broker {

namespace {

constexpr std::size_t kMaxPieces = 64;  // max chunks per writev: 4 MiB if all are full

}  // namespace

Connection::Connection(EventLoop& loop,
                       PendingConnection pending,
                       base::nanoseconds write_deadline,
                       ConnectionHandler& handler)
    : loop_(loop),
      handler_(handler),
      write_deadline_(write_deadline),
      transport_(pending.transport != nullptr
                     ? std::move(pending.transport)
                     : plain_transport(loop, std::move(pending.socket), *this)),
      deadline_(loop) {
  if (pending.tls_peer)
    rare_state().tls_peer = std::make_unique<TlsPeer>(*std::move(pending.tls_peer));
  transport_->set_handler(*this);
}

Connection::~Connection() {
  close_transport();
}

void Connection::start() {
  if (state_ != State::created) return;
  state_ = State::open;
  read_more();
}

Chunk& Connection::tail(std::size_t bytes) {
  loop_.on_iteration_end(*this, EventLoop::Phase::write);
  return queue_.tail(bytes);
}

void Connection::write(std::string_view text) {
  tail(text.size()).append(text);
}

void Connection::push(Chunk chunk) {
  loop_.on_iteration_end(*this, EventLoop::Phase::write);
  queue_.push(std::move(chunk));
}

void Connection::pause_reading() {
  paused_ = true;
}

void Connection::resume_reading() {
  if (!paused_) return;
  paused_ = false;
  if (reading_ || state_ != State::open) return;
  // Input left unread when the pause started is delivered first.
  if (!input_.unconsumed().empty()) deliver_input();
  if (paused_ || state_ != State::open) return;
  if (rare_state_ != nullptr && rare_state_->pending_error)
    return fail(*rare_state_->pending_error);
  read_more();
}

void Connection::read_more() {
  if (paused_ || reading_ || state_ != State::open) return;
  reading_ = true;
  transport_->start_read();
}

std::span<char> Connection::read_room() {
  return input_.room(handler_.expected_bytes());
}

void Connection::deliver_input() {
  is_delivering_input_ = true;
  const std::size_t consumed = handler_.on_bytes(input_.unconsumed());
  is_delivering_input_ = false;
  input_.consume(consumed, handler_.expected_bytes());
  if (rare_state_ != nullptr && rare_state_->pending_layer && state_ == State::open)
    apply_transport_change();
}

void Connection::change_transport(Layer layer) {
  if (state_ == State::closed) return;
  flush();
  rare_state().pending_layer = std::move(layer);
  if (!is_delivering_input_) apply_transport_change();
}

void Connection::start_tls(TlsStart start) {
  change_transport([this, start = std::move(start)](std::unique_ptr<Transport> below,
                                                    TransportHandler& handler,
                                                    std::string_view initial_input) {
    return tls_transport(loop_, std::move(below), handler, start, initial_input);
  });
}

void Connection::apply_transport_change() {
  const Layer layer = std::exchange(rare_state().pending_layer, nullptr);
  const std::string initial_input(input_.unconsumed());
  input_.consume(initial_input.size());
  transport_ = layer(std::move(transport_), *this, initial_input);
}

void Connection::on_secured(const TlsPeer& peer) {
  rare_state().tls_peer = std::make_unique<TlsPeer>(peer);
  loop_.on_iteration_end(*this, EventLoop::Phase::write);
  handler_.on_secured();
}

void Connection::on_failure_reason(const std::string& reason) {
  rare_state().failure = reason;
}

void Connection::on_read(std::size_t bytes, IoError error) {
  reading_ = false;
  if (state_ != State::open) return;
  if (bytes > 0) {
    input_.filled(bytes);
    paused_ ? input_.consume(0) : deliver_input();
  }
  if (state_ != State::open) return;

  if (error == IoError::none) return read_more();
  const ConnectionError connection_error =
      error == IoError::end_of_stream      ? ConnectionError::end_of_stream
      : error == IoError::handshake_failed ? ConnectionError::tls_handshake
                                           : ConnectionError::read_failed;
  // Input received before the peer disconnected is still delivered after the pause.
  if (paused_) {
    rare_state().pending_error = connection_error;
  } else {
    fail(connection_error);
  }
}

void Connection::on_iteration_end() {
  flush();
}

void Connection::on_writable() {
  waiting_writable_ = false;
  flush();
}

void Connection::flush() {
  if (state_ == State::closed || waiting_writable_) return;

  // Not initialized: written before it is read, on the hot path.
  std::array<iovec, kMaxPieces> room;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  while (!queue_.empty()) {
    const auto pieces = queue_.pieces(room);
    std::size_t offered = 0;
    for (const iovec& piece : pieces)
      offered += piece.iov_len;
    const auto written = transport_->write(pieces);
    if (written.error != IoError::none) return fail(ConnectionError::write_failed);

    queue_.written(written.bytes);
    overdue_ -= std::min(overdue_, written.bytes);
    if (state_ == State::open) handler_.on_written(written.bytes);
    if (state_ == State::closed) return;
    if (written.bytes < offered) {
      has_progress_ = has_progress_ || written.bytes > 0;
      waiting_writable_ = true;
      transport_->wait_writable();
      return start_deadline();
    }
  }

  deadline_.stop();
  overdue_ = 0;
  has_progress_ = false;
  if (state_ == State::draining) end_draining();
}

// The deadline covers the bytes pending now; bytes added later get their own deadline.
void Connection::start_deadline() {
  if (deadline_.is_running() && overdue_ > 0) return;
  overdue_ = queue_.bytes();
  deadline_.start(write_deadline_, [this] { on_deadline(); });
}

void Connection::on_deadline() {
  if (state_ == State::draining) return end_draining();
  const bool had_progress = std::exchange(has_progress_, false);
  if (!had_progress || write_timeout_ == WriteTimeout::close)
    return fail(ConnectionError::write_deadline);
  overdue_ = 0;
  start_deadline();
  handler_.on_write_timeout();
}

void Connection::end_draining() {
  const Task drained = rare_state_ != nullptr ? std::move(rare_state_->drained) : Task();
  close_transport();
  if (drained) drained();
}

void Connection::close_transport() {
  if (state_ == State::closed) return;
  state_ = State::closed;
  deadline_.stop();
  loop_.cancel(*this);
  transport_->close();
}

void Connection::close() {
  if (state_ == State::closed) return;
  if (!waiting_writable_ && !queue_.empty()) {
    std::array<iovec, kMaxPieces> room;  // NOLINT(cppcoreguidelines-pro-type-member-init)
    queue_.written(transport_->write(queue_.pieces(room)).bytes);
  }
  close_transport();
}

void Connection::close_when_written(Task closed) {
  if (state_ == State::closed) {
    if (closed) closed();
    return;
  }
  state_ = State::draining;
  rare_state().drained = std::move(closed);
  deadline_.stop();
  overdue_ = 0;
  if (waiting_writable_) {
    start_deadline();
  } else {
    loop_.on_iteration_end(*this, EventLoop::Phase::write);
  }
}

void Connection::fail(ConnectionError error) {
  const bool notify = state_ == State::open || state_ == State::created;
  const Task drained = rare_state_ != nullptr ? std::move(rare_state_->drained) : Task();
  close_transport();
  if (notify) handler_.on_error(error);
  if (drained) drained();
}

}  // namespace broker
