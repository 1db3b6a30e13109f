// SPDX-License-Identifier: Apache-2.0
#include "broker/net/transport.h"

#include <array>
#include <cerrno>
#include <utility>

#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace broker {

namespace {

// Max reads to discard input on close. Closing a socket with unread input sends a reset, and the
// peer may then lose the last output (-ERR) too.
constexpr int kMaxDiscards = 64;

class PlainTransport final : public Transport, private EventHandler {
 public:
  PlainTransport(EventLoop& loop, Socket socket, TransportHandler& handler)
      : loop_(loop), handler_(&handler), descriptor_(socket.release()) {
    loop_.watch(descriptor_, *this);
  }

  ~PlainTransport() override { close(); }

  void start_read() override {
    read_requested_ = true;
    if (readable_) loop_.reschedule(*this);
  }

  Written write(std::span<const iovec> pieces) override {
    msghdr message = {};
    message.msg_iov = const_cast<iovec*>(pieces.data());
    message.msg_iovlen = pieces.size();
    ssize_t bytes = 0;
    do {
      bytes = ::sendmsg(descriptor_, &message, MSG_NOSIGNAL | MSG_DONTWAIT);
    } while (bytes < 0 && errno == EINTR);
    if (bytes >= 0) return {static_cast<std::size_t>(bytes), IoError::none};
    if (errno == EAGAIN || errno == EWOULDBLOCK) return {};
    return {0, IoError::failed};
  }

  // epoll reports when a full socket is writable again. After a socket error, the next write fails.
  void wait_writable() override { writable_requested_ = true; }

  void set_handler(TransportHandler& handler) override { handler_ = &handler; }

  void close() override {
    if (descriptor_ < 0) return;
    std::array<char, 4096> discarded{};
    for (int i = 0; i < kMaxDiscards; ++i) {
      if (::recv(descriptor_, discarded.data(), discarded.size(), MSG_DONTWAIT) <= 0) break;
    }
    loop_.unwatch(descriptor_, *this);
    ::close(std::exchange(descriptor_, -1));
  }

 private:
  // One callback per call, since the handler may destroy this transport.
  void on_ready(std::uint32_t events) override {
    constexpr std::uint32_t kEnd = EPOLLRDHUP | EPOLLHUP | EPOLLERR;
    if ((events & kEnd) != 0) ended_ = true;
    if ((events & (EPOLLIN | kEnd)) != 0) readable_ = true;
    if (writable_requested_ && (events & (EPOLLOUT | kEnd)) != 0) {
      writable_requested_ = false;
      if (read_requested_ && readable_) loop_.reschedule(*this);
      return handler_->on_writable();
    }
    if (read_requested_ && readable_) read();
  }

  void read() {
    const std::span<char> room = handler_->read_room();
    const ssize_t bytes = ::recv(descriptor_, room.data(), room.size(), 0);
    if (bytes < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
      readable_ = false;
      return;
    }
    if (bytes < 0 && errno == EINTR) return loop_.reschedule(*this);
    // A read that did not fill the buffer has emptied the socket, and epoll reports new input. The
    // end of the stream may have been reported together with the last bytes. Source: epoll(7)
    readable_ = ended_ || static_cast<std::size_t>(bytes) == room.size();
    read_requested_ = false;
    if (bytes > 0) return handler_->on_read(static_cast<std::size_t>(bytes), IoError::none);
    handler_->on_read(0, bytes == 0 ? IoError::end_of_stream : IoError::failed);
  }

  EventLoop& loop_;
  TransportHandler* handler_;
  int descriptor_;                   // -1 once closed
  bool readable_ = false;            // the socket may have input
  bool ended_ = false;               // the peer closed its side
  bool read_requested_ = false;      // the handler waits for input
  bool writable_requested_ = false;  // the handler waits until the socket is writable
};

}  // namespace

std::unique_ptr<Transport> plain_transport(EventLoop& loop,
                                           Socket socket,
                                           TransportHandler& handler) {
  return std::make_unique<PlainTransport>(loop, std::move(socket), handler);
}

}  // namespace broker
