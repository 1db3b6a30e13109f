// SPDX-License-Identifier: Apache-2.0
#include "net/socket.h"

#include "base/wait.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kStreamSocket = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;

// Returns 0 or an errno value.
int connect_socket(int socket, const addrinfo& address, base::nanoseconds timeout) {
  if (socket >= 0 && ::connect(socket, address.ai_addr, address.ai_addrlen) == 0) return 0;
  int error = errno;
  if (error != EINPROGRESS) return error;
  if (!wait_for_socket(socket, POLLOUT, deadline_in(timeout))) return ETIMEDOUT;
  socklen_t size = sizeof error;
  return ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

// Repeats a call of send() or recv() until it transfers something. Returns the number of bytes.
template <class Call>
Result<std::size_t> transfer(int socket, short event, base::Time deadline, const Call& call) {
  for (;;) {
    const auto count = call();
    if (count > 0) return static_cast<std::size_t>(count);
    if (count == 0 || (errno != EAGAIN && errno != EINTR))
      return Error(ErrorCode::io, "connection closed");
    if (!wait_for_socket(socket, event, deadline)) return Error(ErrorCode::timeout, "no response");
  }
}

}  // namespace

SocketAddresses socket_addresses(const plan::Address& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const auto port = std::to_string(address.port);
  if (::getaddrinfo(address.host.c_str(), port.c_str(), &hints, &found) != 0) found = nullptr;
  return {found, ::freeaddrinfo};
}

Result<base::Descriptor> connect_tcp(const SocketAddresses& addresses, base::nanoseconds timeout) {
  if (!addresses) return Error(ErrorCode::io, "unknown host name");
  Error failure(ErrorCode::refused, "connection refused");
  for (const auto* at = addresses.get(); at != nullptr; at = at->ai_next) {
    base::Descriptor socket(::socket(at->ai_family, kStreamSocket, IPPROTO_TCP));
    const int error = connect_socket(*socket, *at, timeout);
    if (error == 0) {
      const int on = 1;
      ::setsockopt(*socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
      return socket;
    }

    // A host without IPv6 may still resolve localhost to ::1.
    const bool lacks_family =
        at->ai_family == AF_INET6 && (error == EAFNOSUPPORT || error == EADDRNOTAVAIL);
    if (error == ETIMEDOUT) {
      failure = {ErrorCode::timeout,
                 "connection timed out after " + base::format_duration(timeout)};
    } else if (error != ECONNREFUSED && !(lacks_family && addresses->ai_next != nullptr)) {
      failure = {ErrorCode::io, std::generic_category().message(error)};
    }
  }
  return failure;
}

Result<base::Descriptor> connect_local(const plan::fs::path& socket) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socket.string().copy(address.sun_path, sizeof address.sun_path - 1);
  base::Descriptor result(::socket(AF_UNIX, kStreamSocket, 0));
  if (!result) return Error(ErrorCode::io, std::generic_category().message(errno));
  if (::connect(*result, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return result;
  return Error(ErrorCode::refused, std::generic_category().message(errno));
}

base::Time deadline_in(base::nanoseconds time) {
  return base::current_clock().now() + time;
}

bool wait_for_socket(int socket, short event, base::Time deadline) {
  for (;;) {
    const auto left = std::chrono::ceil<base::milliseconds>(deadline - base::current_clock().now());
    pollfd watched{socket, event, 0};
    const int ready = ::poll(&watched, 1, std::max(0, static_cast<int>(left.count())));
    if (ready >= 0 || errno != EINTR) return ready == 1;
  }
}

Result<void> send_all(int socket, std::string_view data, base::Time deadline) {
  const auto send = [&] { return ::send(socket, data.data(), data.size(), MSG_NOSIGNAL); };
  while (!data.empty())
    data.remove_prefix(TRY(transfer(socket, POLLOUT, deadline, send)));
  return {};
}

Result<std::string> receive_exactly(int socket, std::size_t size, base::Time deadline) {
  std::string data(size, '\0');
  std::size_t filled = 0;
  const auto receive = [&] { return ::recv(socket, data.data() + filled, size - filled, 0); };
  while (filled < size)
    filled += TRY(transfer(socket, POLLIN, deadline, receive));
  return data;
}

Result<std::string> receive_until(int socket, std::string_view end, base::Time deadline) {
  constexpr std::size_t kMaxBytes = 64 * 1024;  // each byte takes two system calls
  std::string text;
  while (!text.ends_with(end)) {
    if (text.size() == kMaxBytes) return Error(ErrorCode::protocol, "line too long");
    text += TRY(receive_exactly(socket, 1, deadline));
  }
  return text;
}

}  // namespace net
