// SPDX-License-Identifier: Apache-2.0
#include "broker/net/dialer.h"

#include "base/text.h"
#include "broker/net/socket_address.h"

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <random>
#include <set>
#include <thread>
#include <utility>

#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

namespace broker {

namespace {

using Addresses = std::vector<SocketAddress>;

base::Error lookup_error(const std::string& host) {
  return {base::ErrorCode::not_found, fmt::format("dial tcp: lookup {}: no such host", host)};
}

base::Error dial_error(const Address& address, std::string_view what, base::ErrorCode code) {
  return {code, fmt::format("dial tcp {}: {}", to_string(address), what)};
}

// A DNS lookup, which runs on its own thread because it blocks. It may outlive the caller.
class Lookup {
 public:
  using Callback = std::function<void(Addresses)>;

  // Calls `callback` on the loop, in a later iteration, unless cancel() is called first.
  static std::shared_ptr<Lookup> start(EventLoop& loop,
                                       const std::string& host,
                                       std::uint16_t port,
                                       Callback callback) {
    auto lookup = std::make_shared<Lookup>(loop, std::move(callback));
    if (auto numbers = SocketAddress::find(host, port, SocketAddress::Names::numeric_only);
        !numbers.empty()) {
      lookup->complete(lookup, std::move(numbers));
    } else {
      std::thread([lookup, host, port] {
        lookup->complete(lookup, SocketAddress::find(host, port));
      }).detach();
    }
    return lookup;
  }

  Lookup(EventLoop& loop, Callback callback) : loop_(&loop), callback_(std::move(callback)) {}

  // Cancels the callback. Loop thread only.
  void cancel() {
    const std::lock_guard lock(mutex_);
    loop_ = nullptr;
  }

 private:
  void complete(const std::shared_ptr<Lookup>& self, Addresses addresses) {
    const std::lock_guard lock(mutex_);
    if (loop_ == nullptr) return;
    loop_->post([self, addresses = std::move(addresses)] {
      if (self->loop_ != nullptr) std::exchange(self->callback_, nullptr)(addresses);
    });
  }

  std::mutex mutex_;
  EventLoop* loop_;    // guarded by mutex_, changed on the loop thread only; null: canceled
  Callback callback_;  // loop thread only
};

}  // namespace

// One dial() in progress. Ends once: with its callback, or silently when the dialer is destroyed.
struct Attempt : std::enable_shared_from_this<Attempt>, private EventHandler {
  Attempt(EventLoop& event_loop, std::string name)
      : loop(event_loop), timer(loop), host(std::move(name)) {}

  ~Attempt() override { close_socket(); }

  void start(std::uint16_t port, base::nanoseconds timeout) {
    timer.start(timeout, [this] { on_timeout(); });
    lookup = Lookup::start(loop, host, port, [this](Addresses found) {
      if (found.empty()) return finish(lookup_error(host));
      addresses = std::move(found);
      std::shuffle(addresses.begin(), addresses.end(), std::random_device());
      connect_next();
    });
  }

  void connect_next() {
    close_socket();
    const SocketAddress& address = addresses[next++];
    descriptor = ::socket(address.family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0) return connected(errno);
    if (::connect(descriptor, address.get(), address.bytes) != 0 && errno != EINPROGRESS)
      return connected(errno);
    loop.watch(descriptor, *this);
  }

  void on_ready(std::uint32_t) override {
    int error = 0;
    socklen_t size = sizeof error;
    ::getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size);
    sockaddr_storage peer = {};
    socklen_t peer_size = sizeof peer;
    const bool is_connected =
        ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&peer), &peer_size) == 0;
    if (error != 0 || is_connected) connected(error);  // otherwise still connecting
  }

  void connected(int error) {
    if (error == 0) {
      loop.unwatch(descriptor, *this);
      return finish(Socket(std::exchange(descriptor, -1)));
    }
    if (next < addresses.size()) return connect_next();
    finish(dial_error(addresses[next - 1].to_address(),
                      "connect: " + base::reason_of(error),
                      base::ErrorCode::refused));
  }

  void on_timeout() {
    const auto code = base::ErrorCode::timeout;
    if (addresses.empty()) {
      finish(base::Error(code, fmt::format("dial tcp: lookup {}: i/o timeout", host)));
    } else {
      finish(dial_error(addresses[next - 1].to_address(), "i/o timeout", code));
    }
  }

  void finish(base::Result<Socket> result) {
    const auto self = shared_from_this();
    const auto callback = std::move(done);
    cancel();
    callback(std::move(result));
  }

  void cancel() {
    done = nullptr;
    timer.stop();
    if (lookup != nullptr) lookup->cancel();
    close_socket();
    if (attempts != nullptr) attempts->erase(shared_from_this());
  }

  void close_socket() {
    if (descriptor < 0) return;
    loop.unwatch(descriptor, *this);
    ::close(std::exchange(descriptor, -1));
  }

  EventLoop& loop;
  Timer timer;
  const std::string host;
  Dialer::Done done;
  std::shared_ptr<Lookup> lookup;
  Addresses addresses;
  std::size_t next = 0;
  int descriptor = -1;
  std::set<std::shared_ptr<Attempt>>* attempts = nullptr;
};

struct Dialer::State {
  explicit State(EventLoop& event_loop) : loop(event_loop) {}

  EventLoop& loop;
  std::set<std::shared_ptr<Attempt>> attempts;
};

Dialer::Dialer(EventLoop& loop) : state_(std::make_unique<State>(loop)) {}

Dialer::~Dialer() {
  const auto attempts = std::move(state_->attempts);
  for (const auto& attempt : attempts) {
    attempt->attempts = nullptr;
    attempt->cancel();
  }
}

void Dialer::dial(const std::string& host,
                  std::uint16_t port,
                  base::nanoseconds timeout,
                  Done done) {
  const auto attempt = std::make_shared<Attempt>(state_->loop, host);
  attempt->done = std::move(done);
  attempt->attempts = &state_->attempts;
  state_->attempts.insert(attempt);
  attempt->start(port, timeout);
}

}  // namespace broker
