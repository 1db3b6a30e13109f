// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/gateway_session.h"

#include "broker/log/log.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/writer.h"

namespace broker {

namespace {

SessionLimits make_session_limits(const GatewayContext& context) {
  const GatewaySettings& settings = context.settings();
  SessionLimits limits;
  limits.parser = server_parser_limits(context.identity().max_control_line);
  limits.max_pending = context.identity().max_pending;
  if (settings.write_deadline) limits.write_deadline = *settings.write_deadline;
  limits.write_timeout = settings.write_timeout.value_or(WriteTimeout::retry);
  limits.keepalive = {nats::kFirstRoutePing, settings.ping_interval, settings.ping_max};
  limits.keepalive.first_ping = std::min(limits.keepalive.first_ping, settings.ping_interval);
  return limits;
}

}  // namespace

Session::SessionParams GatewaySession::session_params(Worker& worker,
                                                      GatewayContext& context,
                                                      Socket socket) {
  return {.worker = worker,
          .link = std::move(socket),
          .id = ++context.server_context().ids,
          .kind = ConnectionHandle::Kind::gateway,
          .limits = make_session_limits(context)};
}

GatewaySession::GatewaySession(SessionParams params,
                               GatewayContext& context,
                               std::shared_ptr<const TlsContext> tls)
    : Session(std::move(params)),
      context_(context),
      handshake_timeout_(worker().loop()),
      tls_(std::move(tls)),
      tls_timer_(worker().loop()) {}

void GatewaySession::start(const std::optional<std::string>& host) {
  if (tls_ == nullptr) {
    start_handshake();
  } else {
    secure({tls_, host});
    tls_timer_.start(tls_->settings().timeout, [this] { close_tls_timeout(); });
  }
  begin();
}

void GatewaySession::on_tls() {
  tls_timer_.stop();
  start_handshake();
}

void GatewaySession::reject(CloseReason reason, const std::string& err) {
  log::error("{} - {}", label(), err);
  close(reason, err);
}

bool GatewaySession::accept_peer(const nats::ServerInfo& info) {
  if (context_.is_name_taken(info.server_name)) {
    log::error("{} - Remote server has a duplicate name: \"{}\"", label(), info.server_name);
    close(CloseReason::duplicate_server_name);
    return false;
  }
  state_.connected = true;
  state_.name = info.server_id;
  destination()->supports_tracing = info.proto >= nats::kServerProtocol;
  destination()->name = std::make_shared<const std::string>(info.server_name);
  state_.version = info.version;
  destination()->headers = info.headers && context_.identity().headers;
  return true;
}

void GatewaySession::on_operation(const Operation& operation) {
  switch (operation.verb) {
    case Verb::ping:
      return write(kPong);
    case Verb::pong:
      keepalive().on_pong();
      destination()->rtt = keepalive().rtt().count();
      return;
    case Verb::info: {
      const auto info = nats::read_server_info(operation.text);
      if (info) return on_info(*info);
      log::error("{} - {}", label(), info.error().what);
      return close(CloseReason::protocol_violation);
    }
    case Verb::err:
      log::error("{} - Gateway Error '{}'", label(), operation.text);
      return close(CloseReason::parse_error);
    default:
      return on_gateway_operation(operation);
  }
}

void GatewaySession::on_close(CloseReason reason) {
  handshake_timeout_.stop();
  tls_timer_.stop();
  log::info("{} - Gateway connection closed: {}", label(), to_string(reason));
  context_.table().remove(*destination());
  on_gateway_closed();
  state_.subscriptions = 0;
}

void for_each_gateway(Worker& worker, const std::function<void(GatewaySession&)>& callback) {
  for (Endpoint* endpoint : worker.endpoints(ConnectionHandle::Kind::gateway))
    callback(static_cast<GatewaySession&>(*endpoint));
}

}  // namespace broker
