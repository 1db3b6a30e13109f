// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection_loop.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <map>
#include <mutex>
#include <span>
#include <thread>

#include <nats/nats.h>
#include <sys/epoll.h>

namespace net {

namespace {

// libnats holds a connection's lock while it calls the static functions, and takes it to process an
// event. `sockets_mutex_` is therefore never held during an event.
class SharedLoop {
 public:
  // Is never destroyed, because its thread runs until the process exits.
  static SharedLoop& instance() {
    static auto* const loop = new SharedLoop();
    return *loop;
  }

  static natsStatus attach(void** data, void*, natsConnection* connection, natsSock descriptor) {
    auto& loop = instance();
    const std::lock_guard lock(loop.sockets_mutex_);
    const auto id = ++loop.last_id_;
    auto& socket = loop.sockets_[id] = {id, connection, descriptor};
    *data = &socket;
    const auto status = loop.watch(EPOLL_CTL_ADD, socket, EPOLLIN);
    if (status != NATS_OK) loop.sockets_.erase(id);
    return status;
  }

  // libnats stops reading only when it is done with the socket, which it leaves to the loop to close.
  static natsStatus set_reading(void* data, bool is_wanted) {
    auto& socket = *static_cast<Socket*>(data);
    if (is_wanted) return NATS_OK;
    instance().watch(EPOLL_CTL_DEL, socket, 0);
    natsConnection_ProcessCloseEvent(&socket.descriptor);
    return NATS_OK;
  }

  static natsStatus set_writing(void* data, bool is_wanted) {
    return instance().watch(
        EPOLL_CTL_MOD, *static_cast<Socket*>(data), is_wanted ? EPOLLIN | EPOLLOUT : EPOLLIN);
  }

  static natsStatus detach(void* data) {
    auto& loop = instance();
    const auto id = static_cast<Socket*>(data)->id;
    const std::lock_guard lock(loop.sockets_mutex_);
    loop.sockets_.erase(id);
    return NATS_OK;
  }

  void wait_for_event() { const std::lock_guard lock(event_mutex_); }

 private:
  struct Socket {
    std::uint64_t id = 0;  // an event may outlive its socket, so it carries no pointer
    natsConnection* connection = nullptr;
    natsSock descriptor = -1;
  };

  SharedLoop() {
    std::thread([this] { run(); }).detach();
  }

  natsStatus watch(int operation, const Socket& socket, std::uint32_t events) const {
    epoll_event event{.events = events, .data = {.u64 = socket.id}};
    return ::epoll_ctl(epoll_, operation, socket.descriptor, &event) == 0 ? NATS_OK
                                                                          : NATS_SYS_ERROR;
  }

  natsConnection* find_connection(std::uint64_t id) {
    const std::lock_guard lock(sockets_mutex_);
    const auto at = sockets_.find(id);
    return at == sockets_.end() ? nullptr : at->second.connection;
  }

  void process(const epoll_event& event) {
    const std::lock_guard lock(event_mutex_);
    auto* connection = find_connection(event.data.u64);
    if (connection == nullptr) return;
    if ((event.events & EPOLLOUT) != 0) natsConnection_ProcessWriteEvent(connection);
    if (event.events != EPOLLOUT) natsConnection_ProcessReadEvent(connection);
  }

  void run() {
    std::array<epoll_event, 64> events{};
    for (;;) {
      const int count = ::epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), -1);
      if (count < 0 && errno != EINTR) return;
      for (const auto& event :
           std::span(events).first(static_cast<std::size_t>(std::max(count, 0))))
        process(event);
    }
  }

  const int epoll_ = ::epoll_create1(EPOLL_CLOEXEC);
  std::mutex event_mutex_;    // held while an event is processed
  std::mutex sockets_mutex_;  // protects the members below
  std::map<std::uint64_t, Socket> sockets_;
  std::uint64_t last_id_ = 0;
};

}  // namespace

bool join_shared_loop(natsOptions* options) {
  return natsOptions_UseGlobalMessageDelivery(options, true) == NATS_OK &&
         natsOptions_SetEventLoop(options,
                                  &SharedLoop::instance(),
                                  SharedLoop::attach,
                                  SharedLoop::set_reading,
                                  SharedLoop::set_writing,
                                  SharedLoop::detach) == NATS_OK;
}

void wait_for_shared_loop() {
  SharedLoop::instance().wait_for_event();
}

}  // namespace net
