// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/inbound_gateway.h"

#include "broker/accounts/password.h"
#include "broker/log/log.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/writer.h"
#include "broker/sessions/certificate_names.h"

namespace broker {

void InboundGateway::make(Worker& worker, GatewayContext& context, Socket socket) {
  auto session = std::unique_ptr<InboundGateway>(
      new InboundGateway(session_params(worker, context, std::move(socket)), context));
  InboundGateway& gateway = *session;
  worker.add_endpoint(std::move(session));
  log::info("{} - Processing inbound gateway connection", gateway.label());
  gateway.start(std::nullopt);
}

InboundGateway::InboundGateway(SessionParams params, GatewayContext& context)
    : GatewaySession(std::move(params), context, context.tls().own),
      interest_sender_(std::make_shared<GatewayInterestSender>(
          worker(),
          context.server_context().dispatcher.interest(),
          context.settings().name,
          [this](std::string_view lines) { send_line(lines); })) {}

void InboundGateway::start_handshake() {
  send_line(info_line(to_json(context_.info()).dump()));
  parser().require_connect(true);
  handshake_timeout_.start(context_.settings().auth_timeout, [this] {
    close(CloseReason::authentication_timeout, "Authentication Timeout");
  });
}

// Returns whether the peer is authorized: by its certificate alone with
// verify_cert_and_check_known_urls, otherwise by user and password.
// Source: nats-server server/auth.go (isGatewayAuthorized)
bool InboundGateway::is_authorized(const nats::RouteConnect& connect) {
  const GatewaySettings& settings = context_.settings();
  if (settings.tls && settings.tls->check_known_urls) {
    const auto& peer = connection().tls_peer();
    return peer &&
           std::any_of(
               settings.remotes.begin(), settings.remotes.end(), [&](const RemoteCluster& remote) {
                 return is_known_host(*peer, remote.urls);
               });
  }
  return settings.user.empty() ||
         (connect.user == settings.user && password_matches(settings.password, connect.pass));
}

void InboundGateway::on_connect(const Operation& operation) {
  const auto connect = nats::read_route_connect(operation.text);
  if (!connect) return close(CloseReason::protocol_violation);

  const GatewaySettings& settings = context_.settings();
  if (!is_authorized(*connect)) {
    log::error("{} - authentication error", label());
    return close(CloseReason::authentication_violation, "Authorization Violation");
  }
  if (connect->gateway.empty())
    return reject(CloseReason::wrong_port, "attempted to connect to gateway port");
  if (settings.reject_unknown && !context_.known().find(connect->gateway)) {
    log::error("{} - Rejecting connection from gateway \"{}\"", label(), connect->gateway);
    return close(CloseReason::wrong_gateway,
                 "Connection to gateway \"" + settings.name + "\" rejected");
  }

  handshake_timeout_.stop();
  parser().require_connect(false);
  keepalive().start();
}

void InboundGateway::on_info(const nats::ServerInfo& info) {
  if (registered_ || !accept_peer(info)) return;
  cluster_ = info.gateway;
  registered_ = true;
  context_.table().add_inbound({cluster_, info, destination()});
  log::info("{} - Inbound gateway connection from \"{}\" ({}) registered",
            label(),
            cluster_,
            info.server_id);

  interest_sender_->begin();
  context_.on_gossip(info);
  for (const std::string& line : context_.gossip_for(cluster_))
    send_line(line);
  for (Account* account : context_.server_context().accounts.all())
    account_added(*account);
}

void InboundGateway::account_added(Account& account) {
  if (!registered_ || is_closed() || !interest_sender_->send_all_interest(account)) return;
  refused_.erase(account.name());
  for (const char* end : {"", " complete"}) {
    log::debug("{} - Gateway \"{}\": switching account \"{}\" to {} mode{}",
               label(),
               cluster_,
               account.name(),
               to_string(InterestMode::interest_only),
               end);
  }
}

void InboundGateway::on_gateway_operation(const Operation& operation) {
  switch (operation.verb) {
    case Verb::connect:
      return on_connect(operation);
    case Verb::rmsg:
    case Verb::hmsg:
      return on_message(operation);
    case Verb::rs_plus:
    case Verb::rs_minus:
      log::error("{} - Received {} from gateway on inbound connection",
                 label(),
                 operation.verb == Verb::rs_plus ? "RS+" : "RS-");
      return close(CloseReason::protocol_violation);
    default:
      return;
  }
}

void InboundGateway::on_message(const Operation& operation) {
  count_received(operation.body.size());
  Account* account = context_.server_context().accounts.find(operation.account);
  if (account == nullptr) {
    log::debug("{} - Unknown account \"{}\" for gateway message on subject: \"{}\"",
               label(),
               operation.account,
               operation.subject);
    if (refused_.emplace(operation.account).second) send_line(a_minus_line(operation.account));
    return;
  }
  context_.server_context().dispatcher.publish_remote(
      worker(),
      *account,
      OutgoingMessage::of(operation),
      {.connection = *destination(), .queues = operation.queues});
}

void InboundGateway::on_gateway_closed() {
  interest_sender_->stop();
}

std::optional<GatewayState> InboundGateway::gateway_state() const {
  if (!registered_) return std::nullopt;
  GatewayState state{
      .session = snapshot(), .cluster = cluster_, .accounts = interest_sender_->accounts()};
  for (const std::string& name : refused_)
    state.accounts.push_back({.name = name});
  return state;
}

}  // namespace broker
