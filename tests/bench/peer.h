// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace bench {

// Encrypts one connection after its TLS handshake; null for plaintext. See tls.h.
class Cipher {
 public:
  virtual ~Cipher() = default;
  // Like ::read and ::write: return -1 if the call would block, 0 if the peer has closed.
  virtual long read(char* to, std::size_t bytes) = 0;
  virtual long write(const char* from, std::size_t bytes) = 0;
};

// A client connection of the load generator. Non-blocking during a round, with minimal inspection
// of received data. All functions throw std::runtime_error if the server closes the connection,
// because the result would be invalid.
class Peer {
 public:
  explicit Peer(int port);
  Peer(Peer&& other) noexcept;
  Peer& operator=(Peer&&) = delete;
  ~Peer();  // closes with a reset, to avoid thousands of TIME_WAIT sockets

  // Connects a client: sends CONNECT and waits for PONG.
  static Peer client(int port);

  int fd() const { return fd_; }

  void encrypt(std::unique_ptr<Cipher> cipher) { cipher_ = std::move(cipher); }

  // Blocking; for setup only.
  void send_all(std::string_view bytes);
  // Reads until `end` is received; returns everything read.
  std::string await(std::string_view end);

  void sync() {
    send_all("PING\r\n");
    await("PONG\r\n");
  }

  // Return 0 if the call would block.
  std::size_t read(char* to, std::size_t bytes);
  std::size_t write(std::string_view bytes);

 private:
  void wait(short events) const;

  int fd_;
  std::unique_ptr<Cipher> cipher_;
};

// The first message of a client.
inline constexpr std::string_view kHello =
    "CONNECT {\"verbose\":false,\"pedantic\":false,\"lang\":\"c++\",\"version\":\"1\","
    "\"protocol\":1,\"headers\":true,\"no_responders\":true}\r\nPING\r\n";

}  // namespace bench
