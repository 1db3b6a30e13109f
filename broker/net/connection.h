// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/units.h"
#include "broker/net/chunk.h"
#include "broker/net/event_loop.h"
#include "broker/net/pending_connection.h"
#include "broker/net/read_buffer.h"
#include "broker/net/transport.h"
#include "broker/net/write_queue.h"
#include "broker/net/write_timeout.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

// A buffered connection on an event loop: reads in batches, passes input to its handler, and writes
// pending output once per iteration. Independent of the NATS protocol.
//
// Loop thread only, including construction and destruction.
namespace broker {

// Why a connection failed. The handler decides how to react.
enum class ConnectionError {
  end_of_stream,
  read_failed,
  write_failed,
  write_deadline,
  tls_handshake
};

class ConnectionHandler {
 public:
  virtual ~ConnectionHandler() = default;

  // Receives all unconsumed bytes, oldest first. Returns the number of bytes consumed; the rest is
  // passed again, contiguous with the bytes that follow. May close the connection. Views into
  // `bytes` are invalid after the call.
  virtual std::size_t on_bytes(std::string_view bytes) = 0;

  // Total length of the operation at the start of the unconsumed bytes; 0 if not known yet.
  virtual std::size_t expected_bytes() const { return 0; }

  // Called after the socket accepted `bytes` bytes.
  virtual void on_written(std::size_t bytes) = 0;

  // Called if pending output was only partly written within the deadline and the connection stays
  // open.
  virtual void on_write_timeout() {}

  // Called when the TLS handshake is complete; reading and writing continue, encrypted.
  virtual void on_secured() {}

  // Called when reading or writing failed; no I/O follows. Not called after close().
  virtual void on_error(ConnectionError error) = 0;
};

class Connection : private TransportHandler, private DeferredTask {
 public:
  // The handler must outlive the connection. No I/O happens before start().
  Connection(EventLoop& loop,
             PendingConnection pending,
             base::nanoseconds write_deadline,
             ConnectionHandler& handler);
  ~Connection() override;

  void start();

  // Returns the chunk to append output to, with room for `bytes`. Output is written in order at the
  // end of the iteration. The reference is valid until the next call.
  Chunk& tail(std::size_t bytes);
  void write(std::string_view text);
  void push(Chunk chunk);

  // Writes immediately instead of at the end of the event loop iteration. Use for large amounts of
  // output.
  void flush();

  std::size_t pending_bytes() const { return queue_.bytes(); }

  std::size_t pending_chunks() const { return queue_.chunks(); }

  // Sets how long pending output may wait for the socket to become writable.
  void set_write_deadline(base::nanoseconds deadline) { write_deadline_ = deadline; }

  // Sets what happens if output is only partly written by the write deadline. The default is to
  // close the connection.
  void set_write_timeout(WriteTimeout timeout) { write_timeout_ = timeout; }

  base::nanoseconds write_deadline() const { return write_deadline_; }

  // Stops reading until resume_reading(), to slow down a fast producer.
  void pause_reading();
  void resume_reading();

  // Creates a transport on top of the current one, `below`. The new transport becomes the handler
  // of `below`. `initial_input` holds bytes that were read but not consumed.
  using Layer = std::function<std::unique_ptr<Transport>(
      std::unique_ptr<Transport> below, TransportHandler& handler, std::string_view initial_input)>;

  // Switches transports: output written before this call uses the old one, later output the new
  // one.
  void change_transport(Layer layer);

  // Starts a TLS handshake. on_secured() or on_error() follows.
  void start_tls(TlsStart start);

  // The TLS peer; null if the connection is not encrypted.
  const TlsPeer* tls_peer() const {
    return rare_state_ != nullptr ? rare_state_->tls_peer.get() : nullptr;
  }

  // Why the handshake or a read failed.
  std::string failure() const {
    return rare_state_ != nullptr ? rare_state_->failure : std::string();
  }

  // Sets the status and reason sent on close, if the transport supports them.
  void set_close_message(std::uint16_t status, std::string_view reason) {
    transport_->set_close_message(status, reason);
  }

  // Writes what the socket accepts without blocking, then closes. No handler call follows.
  void close();

  // Like close(), but first waits until pending output is written, at most for the write deadline.
  // No handler call follows. `closed` is called at the end, unless the connection is destroyed
  // first.
  void close_when_written(Task closed);

  bool is_open() const { return state_ != State::closed; }

 private:
  enum class State : std::uint8_t { created, open, draining, closed };

  // State that most connections never need, or need only when they close.
  struct RareState {
    Task drained = {};
    std::optional<ConnectionError> pending_error = {};  // reading failed during a pause
    Layer pending_layer = {};                           // applied after the handler returns
    std::unique_ptr<TlsPeer> tls_peer = {};
    std::string failure = {};
  };

  RareState& rare_state() {
    if (rare_state_ == nullptr) rare_state_ = std::make_unique<RareState>();
    return *rare_state_;
  }

  std::span<char> read_room() override;
  void on_read(std::size_t bytes, IoError error) override;
  void on_writable() override;
  void on_secured(const TlsPeer& peer) override;
  void on_failure_reason(const std::string& reason) override;
  void on_iteration_end() override;
  void read_more();
  void deliver_input();
  void apply_transport_change();
  void start_deadline();
  void on_deadline();
  void end_draining();
  void close_transport();
  void fail(ConnectionError error);

  EventLoop& loop_;
  ConnectionHandler& handler_;
  base::nanoseconds write_deadline_;
  std::unique_ptr<Transport> transport_;
  ReadBuffer input_;
  WriteQueue queue_;
  Timer deadline_;
  std::size_t overdue_ = 0;                // pending bytes that must be written before deadline_
  std::unique_ptr<RareState> rare_state_;  // null: all defaults
  bool is_delivering_input_ = false;
  State state_ = State::created;
  WriteTimeout write_timeout_ = WriteTimeout::close;
  bool has_progress_ = false;  // some of the overdue bytes were written
  bool reading_ = false;
  bool paused_ = false;
  bool waiting_writable_ = false;
};

}  // namespace broker
