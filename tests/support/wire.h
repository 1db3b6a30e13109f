// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "tests/support/frames.h"

#include <chrono>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace support {

// A failed expectation or connection; fails the test with its message.
struct WireError : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// TLS options of a client.
struct TlsOptions {
  bool only_1_2 = false;
  std::string host = {};  // host name for SNI and verification; empty: 127.0.0.1
  // Connection whose TLS session is resumed, if the server permits.
  const class Wire* resumed = nullptr;
};

// A raw connection to a server on the loopback interface: sends any bytes, reads lines.
//
//   Wire alice(port);                       // INFO is not yet read
//   alice.send("SUB greetings 1");          // CRLF is added
//   alice.sync();                           // sends PING, skips everything up to PONG
//   CHECK(alice.line() == "MSG greetings 1 5");
class Wire {
 public:
#ifdef SANITIZED  // an instrumented server on a busy host can take many seconds for one response
  static constexpr std::chrono::milliseconds kWaitTimeout = std::chrono::minutes(1);
#else
  static constexpr std::chrono::milliseconds kWaitTimeout = std::chrono::seconds(10);
#endif

  explicit Wire(int port);

  // Takes over a connected socket.
  static Wire on(int socket);

  Wire(Wire&& other) noexcept;
  ~Wire();

  // Returns a client that has read INFO and sent CONNECT {"verbose":false}.
  static Wire client(int port, std::string_view connect = R"({"verbose":false})");

  // Starts TLS; throws WireError if the handshake fails. The server's certificate must be signed by
  // this authority (empty: not verified). Sends a client certificate if one is given. Returns the
  // common name of the server's certificate.
  std::string secure(const std::string& authority_file,
                     const std::string& cert_file = {},
                     const std::string& key_file = {},
                     const TlsOptions& options = {});

  bool is_resumed() const;  // see TlsOptions::resumed

  // Returns true if the server stapled an OCSP response to its certificate.
  bool has_staple() const;

  // Returns the number of authorities that the server accepts for client certificates.
  int named_authorities() const;

  // Upgrades the connection to WebSocket, with `headers` ("Cookie: a=b\r\n") in the request.
  // Afterwards, data is sent as masked messages and read from frames. Returns the head of the
  // response, which may be a rejection.
  std::string upgrade(const std::string& headers = {}, const std::string& path = "/");

  FrameListener& frames() { return *frames_; }

  // Returns the next control frame, "close 1000 Client Closed" or "pong text". Data before it
  // remains readable.
  std::string control();

  // Sends raw bytes, also on a WebSocket connection. Returns false if the peer has closed the
  // connection; data received before that remains readable.
  bool send_bytes(std::string_view bytes);

  void send(std::string_view line);
  bool send_raw(std::string_view bytes);

  // Returns the next line without its line end; nothing if the peer has closed the connection.
  // Throws WireError at the timeout.
  std::optional<std::string> next(std::chrono::milliseconds timeout = kWaitTimeout);

  std::string line();                            // throws if the peer has closed the connection
  std::string bytes(std::size_t count);          // the next bytes, of any content
  std::string line_with(std::string_view part);  // skips lines until one contains `part`
  std::string line_with_any(const std::vector<std::string>& parts);
  base::Json info();     // skips lines until an INFO
  void sync();           // PING; skips lines until PONG
  int count_messages();  // number of MSGs received before the PONG to a PING
  void finish();         // closes the sending direction; reading is still possible
  void
  shrink_receive_buffer();  // minimizes the receive buffer, so that unread data remains at the server
  // Skips data; true if the peer closes the connection.
  bool closed(std::chrono::milliseconds timeout = kWaitTimeout);

  // Returns all data up to the end of the connection.
  std::string rest();

 private:
  bool receive(std::chrono::milliseconds timeout);  // false: closed by the peer

  struct Tls;
  Wire(int socket, std::string unread);

  int socket_;
  std::unique_ptr<Tls> tls_;               // null: no TLS
  std::unique_ptr<FrameListener> frames_;  // null: no WebSocket
  std::string unread_;
};

// A listener on the loopback interface for connections from servers.
class WireListener {
 public:
  WireListener();
  ~WireListener();
  WireListener(const WireListener&) = delete;
  WireListener& operator=(const WireListener&) = delete;

  int port() const { return port_; }

  // Accepts the next connection; throws WireError at the timeout.
  Wire accept(std::chrono::milliseconds timeout = Wire::kWaitTimeout);

 private:
  int socket_;
  int port_;
};

// Sends a GET request over HTTP/1.0, so that the body is not chunked.
struct HttpResponse {
  int status = 0;
  std::string head;
  std::string body;

  base::Json json() const;  // throws WireError if the body is not JSON
};

HttpResponse http_get(int port, std::string_view path);

}  // namespace support
