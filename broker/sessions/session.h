// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/endpoint.h"
#include "broker/dispatch/worker.h"
#include "broker/net/connection.h"
#include "broker/ocsp/peer_status.h"
#include "broker/protocol/parser.h"
#include "broker/sessions/close_reason.h"
#include "broker/sessions/keepalive.h"
#include "broker/sessions/session_state.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

// Base class of all connections: parses received data into operations, writes responses, and closes
// the connection once, with a reason. Derived classes such as ClientSession and RouteSession handle
// the operations.
//
// Lifecycle: make() creates the session and passes it to its worker; on_operation() is called for
// each operation; close() is called once, by either side, followed by on_close(); the worker
// destroys the session in a later iteration.
//
// Worker thread only, including the constructor.
namespace broker {

struct SessionLimits {
  ParserLimits parser = {};
  std::size_t max_pending = 64 * 1024 * 1024;  // bytes
  base::nanoseconds write_deadline = std::chrono::seconds(10);
  WriteTimeout write_timeout = WriteTimeout::close;
  KeepaliveSettings keepalive = {};
};

// Returns the limits for input from other servers, given the configured max_control_line.
ParserLimits server_parser_limits(std::size_t max_control_line);

// Returns an unpredictable nonce of 15 characters. Source: nats-server server/nkey.go
std::string make_nonce();

class Session : public Endpoint, private ConnectionHandler, private KeepaliveHandler {
 public:
  ~Session() override;

  const SessionState& state() const { return state_; }

  // Returns state() with the members that are computed on demand: pending bytes and round-trip
  // time.
  virtual SessionState snapshot() const;

  // Returns the prefix of log lines: "127.0.0.1:5222 - cid:9", followed by the client's version and
  // name once they are known.
  std::string label() const { return destination_->label + program_.text(); }

  // Sends "-ERR '<err>'" unless `err` is empty, closes the connection and calls on_close().
  // Idempotent.
  void close(CloseReason reason, std::string_view err = {});

  // Queues a complete protocol line. It is sent at the end of the loop iteration.
  void send_line(std::string_view line);

  bool is_closed() const { return closed_; }

  Worker& worker() { return worker_; }

  // Endpoint
  const std::shared_ptr<ConnectionHandle>& destination() const override { return destination_; }

  Chunk& allocate_output(std::size_t bytes) override;
  void deliver(Chunk chunk) override;
  void on_pending_limit() override;

  void shut_down() override { close(CloseReason::server_shutdown); }

  // Returns whether the peer's certificate has one of the pinned keys, or `pins` is empty.
  bool is_pinned(const std::vector<std::string>& pins) const;

 protected:
  struct SessionParams {
    Worker& worker;
    PendingConnection link;
    std::uint64_t id;
    ConnectionHandle::Kind kind;
    SessionLimits limits;
    std::string_view id_prefix =
        {};  // prefix of the ID in the label; empty: the default of the kind
  };

  explicit Session(SessionParams params);

  // Starts reading. start() of a derived class may write before this call.
  void begin();

  virtual void on_operation(const Operation& operation) = 0;
  // Closes the connection after a parse error. The default implementation uses the error messages
  // for routes and gateways.
  virtual void on_parse_error(ParseError error);

  virtual void on_batch_end() {}  // called after all complete operations of a read

  virtual void on_close(CloseReason reason) = 0;

  void count_received(std::size_t bytes);  // counts a message with `bytes` of headers and payload

  void write(std::string_view text);
  void write_err(std::string_view text);  // "-ERR 'text'"
  void set_limits(const SessionLimits& limits);

  void set_program(std::string_view program) { program_ = program; }

  // Starts TLS. No operation is processed before on_tls().
  void secure(TlsStart start);

  // Replaces the transport in both directions, starting with the bytes after the current operation.
  void change_transport(Connection::Layer layer);

  virtual void on_tls() {}

  // Passes the first bytes to on_preamble(), which returns the number of bytes consumed, or nothing
  // if it needs more.
  void expect_preamble() { expects_preamble_ = true; }

  virtual std::optional<std::size_t> on_preamble(std::string_view) { return 0; }

  // Passes the first bytes to on_first_bytes() before they are parsed.
  void peek() { expects_first_bytes_ = true; }

  virtual void on_first_bytes(std::string_view) {}

  // Closes the connection because the TLS handshake timed out.
  void close_tls_timeout();

  // Checks the OCSP status of the peer's certificate, then calls `then`, or closes the connection
  // if the certificate is revoked. No operation is processed in the meantime. Call in on_tls().
  void check_revocation(PeerStatus& status, const PeerStatusRules& rules, Task then);

  // Stops reading for a few milliseconds because a recipient of this connection's messages is
  // falling behind.
  void stall_reads();

  // Stops processing operations until resume(), including those already received.
  void pause_parsing();
  void resume();

  bool is_parsing_paused() const { return parsing_paused_; }

  Parser& parser() { return parser_; }

  Keepalive& keepalive() { return keepalive_; }

  Connection& connection() { return connection_; }

  bool traced() const { return traced_; }

  void trace_out(std::string_view line);  // "->> [line]"

  SessionState state_;

 private:
  std::size_t on_bytes(std::string_view bytes) final;

  std::size_t expected_bytes() const final { return parser_.expected_bytes(); }

  void on_written(std::size_t bytes) final;
  void on_secured() final;
  void on_error(ConnectionError error) final;
  void on_write_timeout() final;
  void send_ping() final;
  void close_stale() final;
  void trace_in(const Operation& operation);
  void report_pending();
  void pause_reading(base::nanoseconds duration);
  void resume_reading();
  void close_slow_consumer();

  Worker& worker_;
  std::shared_ptr<ConnectionHandle> destination_;
  InternedString program_;  // ` - "v1.30.0:python3:orders"`, the suffix of the label
  Parser parser_;
  Connection connection_;
  Keepalive keepalive_;
  Timer stall_timer_;
  const bool traced_;                 // log::trace_on() at the start
  std::size_t reported_pending_ = 0;  // number of pending bytes included in destination_->pending
  bool parsing_paused_ = false;
  bool expects_preamble_ = false;
  bool expects_first_bytes_ = false;
  bool is_changing_transport_ =
      false;  // changing the transport: the rest of the input belongs to the new one
  bool closed_ = false;
};

}  // namespace broker
