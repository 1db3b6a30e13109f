// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/outbound_gateway.h"

#include "broker/gateway/commands.h"
#include "broker/log/log.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/writer.h"

namespace broker {

void OutboundGateway::make(Worker& worker,
                           GatewayContext& context,
                           Socket socket,
                           const std::string& cluster,
                           const nats::Url& url) {
  auto session = std::unique_ptr<OutboundGateway>(new OutboundGateway(
      session_params(worker, context, std::move(socket)), context, cluster, url));
  OutboundGateway& gateway = *session;
  worker.add_endpoint(std::move(session));
  log::info("{} - Creating outbound gateway connection to \"{}\"", gateway.label(), cluster);
  gateway.start(url.host);
}

OutboundGateway::OutboundGateway(SessionParams params,
                                 GatewayContext& context,
                                 const std::string& cluster,
                                 nats::Url url)
    : GatewaySession(std::move(params), context, context.tls().to(cluster)),
      url_(std::move(url)),
      interest_(context.interest(),
                context.server_context().dispatcher.interest(),
                context.server_context().accounts,
                destination()) {
  cluster_ = cluster;
}

// Starts the timeout for the first INFO: the peer may not be a NATS server.
void OutboundGateway::start_handshake() {
  const GatewaySettings& settings = context_.settings();
  handshake_timeout_.start(settings.ping_interval * (settings.ping_max + 1),
                           [this] { close(CloseReason::stale_connection, "Stale Connection"); });
}

void OutboundGateway::on_info(const nats::ServerInfo& info) {
  if (!is_expected(info)) return;
  if (context_.is_name_taken(info.server_name) && info.gateway_cmd == 0) {
    accept_peer(info);
    return;
  }
  if (!info.gateway_urls.empty()) context_.known().update(cluster_, info.gateway_urls);
  if (!info_received_) {
    info_received_ = true;
    if (!finish_handshake(info)) return;
  } else if (info.gateway_cmd != 0) {
    return on_command(info);
  }
  context_.hooks().send_to_routes(context_.gossip_of(info.gateway, info.gateway_urls));
}

// Returns true if the INFO is about the dialed cluster. Otherwise handles it as gossip or closes
// the connection, and returns false.
bool OutboundGateway::is_expected(const nats::ServerInfo& info) {
  if (info.gateway.empty()) {
    reject(CloseReason::wrong_port,
           "Attempt to connect to gateway \"" + cluster_ + "\" using wrong port");
    return false;
  }
  if (info.gateway == cluster_) return true;
  if (info_received_ && info.gateway_cmd == kGossip) {
    context_.on_gossip(info);
    return false;
  }

  log::error("{} - Failing connection to gateway \"{}\", remote gateway name is \"{}\"",
             label(),
             cluster_,
             info.gateway);
  close(CloseReason::wrong_gateway,
        "Connection from \"" + context_.settings().name + "\" rejected, wanted to connect to \"" +
            cluster_ + "\", this is \"" + info.gateway + "\"");
  return false;
}

bool OutboundGateway::finish_handshake(const nats::ServerInfo& info) {
  handshake_timeout_.stop();
  if (!accept_peer(info)) return false;
  send_line(connect_line(to_json(context_.connect(url_)).dump()));
  log::debug("{} - Gateway connect protocol sent to \"{}\"", label(), cluster_);
  send_line(info_line(to_json(context_.info()).dump()));

  if (!context_.table().add_outbound({cluster_, info, destination()})) {
    redundant_ = true;
    close(CloseReason::wrong_gateway);
    return false;
  }
  registered_ = true;
  context_.server_context().dispatcher.routed_replies().add_cluster(cluster_, destination());
  interest_.begin(!info.gateway_iom);
  log::info("{} - Outbound gateway connection to \"{}\" ({}) registered",
            label(),
            cluster_,
            info.server_id);
  keepalive().start();
  return true;
}

void OutboundGateway::on_command(const nats::ServerInfo& info) {
  const bool is_start = info.gateway_cmd == kInterestListStart;
  if (!is_start && info.gateway_cmd != kInterestListEnd) {
    log::warn("Received unknown command {} from gateway \"{}\"", info.gateway_cmd, cluster_);
    return;
  }

  const std::string& account = info.gateway_cmd_payload;
  if (account.empty()) {
    return reject(CloseReason::protocol_violation,
                  std::string("Account absent from receive-all-subscriptions-") +
                      (is_start ? "start" : "complete") + " command");
  }

  if (is_start) {
    interest_.begin_interest_list(account);
  } else {
    interest_.end_interest_list(account);
  }
  log::debug("{} - Gateway \"{}\": switching account \"{}\" to {} mode{}",
             label(),
             cluster_,
             account,
             to_string(InterestMode::interest_only),
             is_start ? "" : " complete");
}

void OutboundGateway::on_gateway_operation(const Operation& operation) {
  const std::string account(operation.account);
  const std::string subject(operation.subject);
  const std::string queue(operation.queue);
  switch (operation.verb) {
    case Verb::rs_plus:
      interest_.add(account, subject, queue);
      break;
    case Verb::rs_minus:
      interest_.remove(account, subject, queue);
      break;
    case Verb::a_plus:
      return interest_.accept_account(account);
    case Verb::a_minus:
      return interest_.refuse_account(account);
    default:
      return;
  }
  state_.subscriptions = interest_.size();
}

void OutboundGateway::account_added(Account& account) {
  if (registered_ && !is_closed()) interest_.account_added(account);
}

void OutboundGateway::on_gateway_closed() {
  context_.server_context().dispatcher.routed_replies().remove(*destination());
  interest_.clear();
  if (!redundant_) context_.hooks().lost(cluster_);
}

std::optional<GatewayState> OutboundGateway::gateway_state() const {
  if (!registered_) return std::nullopt;
  return GatewayState{.session = snapshot(),
                      .cluster = cluster_,
                      .outbound = true,
                      .accounts = interest_.accounts()};
}

}  // namespace broker
