// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"

#include <cstdint>
#include <string>

namespace broker {

// An IP address and port, as shown by logs and monitoring.
struct Address {
  std::string ip = {};  // "127.0.0.1", "::1"
  std::uint16_t port = 0;

  bool operator==(const Address&) const = default;
};

std::string to_string(const Address& address);  // "127.0.0.1:4222", "[::1]:4222"

// An open TCP socket that belongs to no event loop yet: the result of a listener or dialer. Closed
// by its destructor. May be passed between threads; not thread-safe.
class Socket {
 public:
  Socket() = default;
  explicit Socket(
      int fd);  // takes ownership; reads both addresses; sets non-blocking mode and TCP_NODELAY

  bool is_open() const { return *fd_ >= 0; }

  int fd() const { return *fd_; }

  int release() { return fd_.release(); }

  const Address& remote() const { return remote_; }

  const Address& local() const { return local_; }

 private:
  base::Descriptor fd_;
  Address remote_;
  Address local_;
};

}  // namespace broker
