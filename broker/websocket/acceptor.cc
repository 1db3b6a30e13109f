// SPDX-License-Identifier: Apache-2.0
#include "broker/websocket/acceptor.h"

#include "broker/log/log.h"
#include "broker/websocket/transport.h"

#include <array>

#include <fmt/format.h>

namespace broker {

namespace {

// Max size of a request head. Source: Go net/http (DefaultMaxHeaderBytes)
constexpr std::size_t kMaxHeadBytes = 1024 * 1024;

constexpr std::size_t kAcceptorReadBytes = 4096;

// Placeholder until the session sets its handler; no read or wait is pending in between.
class NullHandler final : public TransportHandler {
 public:
  std::span<char> read_room() override { return {}; }

  void on_read(std::size_t, IoError) override {}

  void on_writable() override {}
};

NullHandler& null_handler() {
  static NullHandler handler;
  return handler;
}

}  // namespace

// A connection whose WebSocket handshake is not complete.
class WebsocketAcceptor::PendingUpgrade final
    : public TransportHandler,
      public std::enable_shared_from_this<PendingUpgrade> {
 public:
  PendingUpgrade(WebsocketAcceptor& acceptor,
                 Socket socket,
                 std::shared_ptr<const AcceptorSettings> settings)
      : acceptor_(acceptor),
        settings_(std::move(settings)),
        remote_(socket.remote()),
        local_(socket.local()),
        handshake_timeout_(acceptor.loop_),
        transport_(plain_transport(acceptor.loop_, std::move(socket), *this)) {}

  void begin() {
    if (settings_->timeout.count() > 0)
      handshake_timeout_.start(settings_->timeout, [this] { on_timeout(); });
    if (settings_->tls != nullptr) {
      const TlsStart https{.context = settings_->tls, .is_https = true};
      transport_ = tls_transport(acceptor_.loop_, std::move(transport_), *this, https, {});
    }
    transport_->start_read();
  }

 private:
  void on_secured(const TlsPeer& peer) override { tls_peer_ = peer; }

  void on_failure_reason(const std::string& reason) override {
    log::error("websocket: TLS handshake error from {}: {}", to_string(remote_), reason);
  }

  void on_writable() override {}

  std::span<char> read_room() override { return room_; }

  void on_read(std::size_t bytes, IoError error) override {
    head_.append(room_.data(), bytes);
    if (error != IoError::none) return close();
    while (true) {
      const auto end = end_of_head(head_);
      if (end == std::string::npos && head_.size() > kMaxHeadBytes) {
        send_response(
            "HTTP/1.1 431 Request Header Fields Too Large\r\n"
            "Content-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n"
            "431 Request Header Fields Too Large");
        return close();
      }
      if (end == std::string::npos) return transport_->start_read();

      const std::string head = head_.substr(0, end);
      head_.erase(0, end);
      auto result = handle_upgrade(head, settings_->upgrade);
      if (auto* upgrade = std::get_if<Upgrade>(&result)) return finish(std::move(*upgrade));
      const auto& refusal = std::get<UpgradeError>(result);
      if (!refusal.reason.empty()) log_error(refusal.reason);
      if (!send_response(refusal.answer) || refusal.closes) return close();
    }
  }

  void log_error(const std::string& reason) const {
    log::error("{} - websocket handshake error: {}", to_string(remote_), reason);
  }

  // Returns false if the socket does not accept the whole text: the peer does not read.
  bool send_response(std::string_view text) {
    const iovec piece{const_cast<char*>(text.data()), text.size()};
    return transport_->write({&piece, 1}).bytes == text.size();
  }

  void finish(Upgrade upgrade) {
    if (!head_.empty()) {
      log_error("client sent data before handshake is complete");
      return close();
    }
    if (!send_response(upgrade.answer)) return close();
    handshake_timeout_.stop();

    const WebsocketMode mode{.masked = upgrade.masked,
                             .compression = upgrade.compression,
                             .small_frames = upgrade.small_frames,
                             .whole_messages = upgrade.whole_messages};
    PendingConnection link(
        remote_,
        local_,
        websocket_transport(acceptor_.loop_, std::move(transport_), null_handler(), mode));
    link.tls_peer = std::move(tls_peer_);
    link.forwarded_for = upgrade.forwarded_for;

    const auto self = shared_from_this();
    acceptor_.remove(*this);
    acceptor_.on_accepted_({std::move(link), std::move(upgrade)});
  }

  void on_timeout() {
    if (settings_->tls != nullptr && !tls_peer_) {
      on_failure_reason(
          fmt::format("read tcp {}->{}: i/o timeout", to_string(local_), to_string(remote_)));
    }
    close();
  }

  void close() {
    const auto self = shared_from_this();
    handshake_timeout_.stop();
    transport_->close();
    acceptor_.remove(*this);
  }

  WebsocketAcceptor& acceptor_;
  const std::shared_ptr<const AcceptorSettings> settings_;
  const Address remote_;
  const Address local_;
  Timer handshake_timeout_;
  std::unique_ptr<Transport> transport_;  // null after the connection was passed on
  std::optional<TlsPeer> tls_peer_;
  std::array<char, kAcceptorReadBytes> room_{};
  std::string head_;
};

WebsocketAcceptor::WebsocketAcceptor(EventLoop& loop, AcceptedCallback on_accepted)
    : loop_(loop), on_accepted_(std::move(on_accepted)) {}

WebsocketAcceptor::~WebsocketAcceptor() = default;

void WebsocketAcceptor::open(Socket socket, std::shared_ptr<const AcceptorSettings> settings) {
  auto pending_upgrade =
      std::make_shared<PendingUpgrade>(*this, std::move(socket), std::move(settings));
  pending_.emplace(pending_upgrade.get(), pending_upgrade);
  pending_upgrade->begin();
}

void WebsocketAcceptor::clear() {
  pending_.clear();
}

// The upgrade is destroyed in a later iteration, since its transport may be on the call stack.
void WebsocketAcceptor::remove(PendingUpgrade& pending_upgrade) {
  const auto found = pending_.find(&pending_upgrade);
  if (found == pending_.end()) return;
  loop_.post([removed = std::move(found->second)] {});
  pending_.erase(found);
}

}  // namespace broker
