// SPDX-License-Identifier: Apache-2.0
#include "broker/net/listener.h"

#include "base/text.h"
#include "broker/log/log.h"
#include "broker/net/socket_address.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include <fmt/format.h>
#include <netinet/in.h>
#include <unistd.h>

namespace broker {

namespace {

// Delay after errors like "too many open files", which last until some files are closed.
constexpr auto kAcceptPause = std::chrono::milliseconds(100);

// Max accepts per iteration, so that existing connections are served in between.
constexpr int kMaxAcceptsPerIteration = 16;

// The failed system call and its errno; errno 0: success.
struct Failure {
  const char* operation = "";
  int error_code = 0;
};

// Opens a listening socket.
Failure listen_at(const SocketAddress& address, int& descriptor) {
  const int on = 1;
  const int off = 0;
  descriptor = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return {"socket", errno};
  ::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  if (address.family() == AF_INET6 && address.is_any())
    ::setsockopt(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);

  Failure failure;
  if (::bind(descriptor, address.get(), address.bytes) != 0) {
    failure = {"bind", errno};
  } else if (::listen(descriptor, SOMAXCONN) != 0) {
    failure = {"listen", errno};
  }
  if (failure.error_code != 0) ::close(std::exchange(descriptor, -1));
  return failure;
}

// The wildcard address covers IPv4 and IPv6, unless the host has IPv4 only.
Failure listen_with_fallback(const SocketAddress& address, std::uint16_t port, int& descriptor) {
  if (!address.is_any()) return listen_at(address, descriptor);
  const Failure failure = listen_at(SocketAddress::any_v6(port), descriptor);
  const bool no_ipv6 = failure.error_code == EAFNOSUPPORT || failure.error_code == EADDRNOTAVAIL;
  return no_ipv6 && address.family() == AF_INET ? listen_at(address, descriptor) : failure;
}

}  // namespace

struct Listener::State final : private EventHandler, std::enable_shared_from_this<State> {
  State(EventLoop& event_loop, int listening_descriptor, Accept callback, Address bound_address)
      : loop(event_loop),
        descriptor(listening_descriptor),
        pause(event_loop),
        accept(std::move(callback)),
        address(std::move(bound_address)) {
    loop.watch(descriptor, *this);
  }

  void close() {
    pause.stop();
    loop.unwatch(descriptor, *this);
    ::close(std::exchange(descriptor, -1));
  }

  void on_ready(std::uint32_t) override {
    const auto self = shared_from_this();  // the callback may destroy the listener
    for (int i = 0; i < kMaxAcceptsPerIteration && descriptor >= 0; ++i) {
      const int peer = ::accept4(descriptor, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
      if (peer >= 0) {
        accept(Socket(peer));
        continue;
      }
      if (errno == EAGAIN || errno == EWOULDBLOCK) return;
      if (errno == EINTR || errno == ECONNABORTED) continue;
      log::error("Temporary accept error ({}), sleeping {}ms",
                 base::reason_of(errno),
                 kAcceptPause.count());
      return pause.start(kAcceptPause, [this] { loop.reschedule(*this); });
    }
    if (descriptor >= 0) loop.reschedule(*this);
  }

  EventLoop& loop;
  int descriptor;  // -1 once closed
  Timer pause;
  const Accept accept;
  const Address address;
};

base::Result<std::unique_ptr<Listener>> Listener::open(EventLoop& loop,
                                                       const std::string& host,
                                                       int port,
                                                       Accept accept) {
  const auto port_number = static_cast<std::uint16_t>(port > 0 ? port : 0);
  const auto found = SocketAddress::find(host, port_number);
  if (found.empty()) {
    return base::Error(base::ErrorCode::invalid,
                       fmt::format("listen tcp: lookup {}: no such host", host));
  }

  const auto v4 = std::find_if(
      found.begin(), found.end(), [](const auto& each) { return each.family() == AF_INET; });
  const SocketAddress& chosen = v4 != found.end() ? *v4 : found.front();
  Address bound_address = chosen.to_address();
  int descriptor = -1;
  const Failure failure = listen_with_fallback(chosen, port_number, descriptor);
  if (failure.error_code != 0) {
    return base::Error(base::ErrorCode::io,
                       fmt::format("listen tcp {}: {}: {}",
                                   to_string(bound_address),
                                   failure.operation,
                                   base::reason_of(failure.error_code)));
  }

  SocketAddress bound;
  ::getsockname(descriptor, bound.get(), &bound.bytes);
  bound_address.port = bound.to_address().port;
  return std::unique_ptr<Listener>(new Listener(
      std::make_shared<State>(loop, descriptor, std::move(accept), std::move(bound_address))));
}

Listener::Listener(std::shared_ptr<State> state) : state_(std::move(state)) {}

Listener::~Listener() {
  state_->close();
}

const Address& Listener::address() const {
  return state_->address;
}

}  // namespace broker
