// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/net/event_loop.h"
#include "broker/net/socket.h"
#include "broker/net/tls_context.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <sys/uio.h>

// Interface for sending and receiving a connection's bytes over TCP, TLS or another layer.
// Connection and everything above it see only plaintext. Loop thread only.
namespace broker {

enum class IoError { none, end_of_stream, failed, handshake_failed };

class TransportHandler {
 public:
  virtual ~TransportHandler() = default;

  // Returns the buffer for received bytes. Requested only when input is available, so that idle
  // connections need no memory. Must not be empty; valid until the on_read() that may follow.
  virtual std::span<char> read_room() = 0;
  virtual void on_read(std::size_t bytes, IoError error) = 0;  // completes one start_read()
  virtual void on_writable() = 0;                              // completes one wait_writable()

  virtual void on_secured(const TlsPeer&) {}  // the handshake is complete

  virtual void on_failure_reason(const std::string&) {
  }  // the cause of the failed on_read() that follows
};

class Transport {
 public:
  struct Written {
    std::size_t bytes = 0;  // fewer than passed: the socket is full, call wait_writable()
    IoError error = IoError::none;
  };

  virtual ~Transport() = default;  // closes; no handler call follows

  // Starts an asynchronous read into the handler's buffer. The read completes in a later event loop
  // iteration, once input is available.
  virtual void start_read() = 0;
  virtual Written write(std::span<const iovec> pieces) = 0;  // does not block
  virtual void wait_writable() = 0;
  virtual void close() = 0;

  // Sets the status and reason sent by close(), if the protocol has them. Source: RFC 6455 section
  // 7.4.1
  virtual void set_close_message(std::uint16_t /*status*/, std::string_view /*reason*/) {}

  // Replaces the handler. Not allowed during a pending read or wait.
  virtual void set_handler(TransportHandler& handler) = 0;
};

std::unique_ptr<Transport> plain_transport(EventLoop& loop,
                                           Socket socket,
                                           TransportHandler& handler);

// Parameters of a TLS handshake.
struct TlsStart {
  std::shared_ptr<const TlsContext> context = {};
  std::optional<std::string> dialed = {};  // the server's name; none: incoming connection
  bool is_https = false;                   // plaintext HTTP requests get an error response
};

// Creates a TLS transport that replaces the handler of `below`. `initial_input` holds bytes of the
// handshake that were already read. Nothing is read or written for `handler` before on_secured().
std::unique_ptr<Transport> tls_transport(EventLoop& loop,
                                         std::unique_ptr<Transport> below,
                                         TransportHandler& handler,
                                         const TlsStart& start,
                                         std::string_view initial_input);

}  // namespace broker
