// SPDX-License-Identifier: Apache-2.0
#include "broker/gateway/gateway_context.h"

#include "broker/dispatch/delivery.h"
#include "broker/dispatch/message_trace.h"
#include "broker/dispatch/routed_reply_table.h"
#include "broker/gateway/commands.h"
#include "broker/gateway/gateway_session.h"
#include "broker/protocol/lines.h"
#include "broker/protocol/scan.h"

#include <algorithm>

namespace broker {

GatewayContext::GatewayContext(ServerContext context,
                               GatewayIdentity identity,
                               GatewaySettings settings)
    : context_(context),
      identity_(std::move(identity)),
      settings_(std::move(settings)),
      known_(settings_),
      interest_(context.workers.size()) {}

GatewayTls GatewayContext::tls() const {
  const std::lock_guard lock(mutex_);
  return tls_;
}

void GatewayContext::set_tls(GatewayTls tls) {
  const std::lock_guard lock(mutex_);
  tls_ = std::move(tls);
}

void GatewayContext::set_address(const Address& listening) {
  const std::lock_guard lock(mutex_);
  address_ = listening;
}

Address GatewayContext::address() const {
  const std::lock_guard lock(mutex_);
  return address_;
}

std::string GatewayContext::url() const {
  const int port = address().port;
  if (!settings_.advertise.empty()) {
    const auto advertised = nats::HostPort::parse(settings_.advertise, port);
    if (advertised) return advertised->text();
  }
  return nats::HostPort{identity_.host, port}.text();
}

std::vector<std::string> GatewayContext::urls() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> urls;
  for (const auto& [url, count] : urls_)
    urls.push_back(url);
  return urls;
}

void GatewayContext::add_url(const std::string& url) {
  {
    const std::lock_guard lock(mutex_);
    if (++urls_[url] > 1) return;
  }
  send_urls();
}

void GatewayContext::remove_url(const std::string& url) {
  {
    const std::lock_guard lock(mutex_);
    const auto found = urls_.find(url);
    if (found == urls_.end() || --found->second > 0) return;
    urls_.erase(found);
  }
  send_urls();
}

void GatewayContext::send_urls() {
  if (is_shutting_down_) return;
  const std::string line = info_line(to_json(info()).dump());
  for (const RemoteServer& server : table_.inbound())
    send_line(server, line);
}

nats::ServerInfo GatewayContext::info() const {
  nats::ServerInfo info;
  info.server_id = identity_.server_id;
  info.server_name = identity_.server_name;
  info.version = identity_.version;
  info.proto = nats::kServerProtocol;
  info.gateway_url = url();
  if (const auto address = nats::HostPort::parse(info.gateway_url)) {
    info.host = address->host;
    info.port = address->port;
  }
  info.headers = identity_.headers;
  info.auth_required = !settings_.user.empty();
  info.tls_required = info.tls_verify = tls().own != nullptr;
  info.max_payload = identity_.max_payload;
  info.gateway = settings_.name;
  info.gateway_urls = urls();
  info.gateway_nrp = true;
  info.gateway_iom = true;
  return info;
}

// Credentials in the URL take precedence over those of the gateway block.
nats::RouteConnect GatewayContext::connect(const nats::Url& dialed) const {
  nats::RouteConnect connect;
  connect.echo = false;
  connect.headers = false;  // as in nats-server; header support is announced in INFO
  connect.user = dialed.has_user ? dialed.user : settings_.user;
  connect.pass = dialed.has_user ? dialed.password : settings_.password;
  connect.tls_required = tls().own != nullptr;
  connect.name = identity_.server_id;
  connect.gateway = settings_.name;
  return connect;
}

void GatewayContext::on_gossip(const nats::ServerInfo& info) {
  if (settings_.reject_unknown && !known_.find(info.gateway)) return;
  if (known_.on_gossip(info.gateway, info.gateway_urls)) hooks_.found(info.gateway);
}

std::vector<std::string> GatewayContext::gossip_for(std::string_view cluster) const {
  std::vector<std::string> lines;
  for (const KnownCluster& known : known_.all()) {
    if (known.name == cluster || known.urls.empty()) continue;
    nats::ServerInfo info;
    info.server_id = identity_.server_id;
    info.gateway_cmd = kGossip;
    info.gateway = known.name;
    info.gateway_urls = addresses(known);
    lines.push_back(info_line(to_json(info).dump()));
  }
  return lines;
}

std::vector<std::string> GatewayContext::gossip_for_route() {
  std::vector<std::string> lines;
  for (const RemoteServer& server : table_.outbound()) {
    const auto found = known_.find(server.cluster);
    if (found && !found->urls.empty()) lines.push_back(gossip_of(found->name, addresses(*found)));
  }
  return lines;
}

// The server ID must not be the sender's own: servers without gateway support then treat this INFO
// as that of an unknown server, which they cannot dial because it has no address.
// Source: nats-server server/gateway.go (forwardNewGatewayToLocalCluster)
std::string GatewayContext::gossip_of(const std::string& cluster,
                                      const std::vector<std::string>& urls) const {
  nats::ServerInfo info;
  info.server_id = "GW" + identity_.server_id;
  info.server_name = identity_.server_name;
  info.gateway_cmd = kGossip;
  info.gateway = cluster;
  info.gateway_urls = urls;
  return info_line(to_json(info).dump());
}

bool GatewayContext::is_name_taken(const std::string& server_name) const {
  return server_name == identity_.server_name || hooks_.is_member(server_name);
}

void GatewayContext::send_line(const RemoteServer& server, std::string line) const {
  context_.workers.at(server.to->worker).post([to = server.to, line = std::move(line)](Worker&) {
    if (to->endpoint != nullptr) static_cast<GatewaySession*>(to->endpoint)->send_line(line);
  });
}

// ---- sending messages to remote clusters

namespace {

using Destinations = std::vector<GatewayInterest::Destination>;

bool accepts_subject(const Subscription& subscription, std::string_view subject) {
  return !subscription.closed.load(std::memory_order_relaxed) &&
         subscription.to->open.load(std::memory_order_relaxed) &&
         (subscription.except == nullptr || !subscription.except->match(subject));
}

GatewayInterest::Destination& find_or_add_destination(Destinations& destinations,
                                                      const std::shared_ptr<ConnectionHandle>& to) {
  for (GatewayInterest::Destination& destination : destinations) {
    if (*destination.to == to) return destination;
  }
  return destinations.emplace_back(GatewayInterest::Destination{&to, {}});
}

// Returns the subscription of the cluster with the lowest RTT among those with members of the queue
// group. Only this cluster receives the message for the group.
const SubscriptionPtr* find_lowest_rtt_member(const MatchedGroup& group, std::string_view subject) {
  const SubscriptionPtr* best = nullptr;
  for (const SubscriptionPtr& each : group.local) {
    if (!accepts_subject(*each, subject)) continue;
    if (best == nullptr || each->to->rtt < (*best)->to->rtt) best = &each;
  }
  return best;
}

}  // namespace

unsigned GatewayContext::send(const GatewayMessage& outgoing) {
  const std::string_view subject = outgoing.message.subject;
  Destinations& destinations = interest_.at(outgoing.worker).destinations;
  destinations.clear();
  if (const auto routed = parse_routed_reply(subject)) {
    const auto to = context_.dispatcher.routed_replies().cluster(routed->cluster);
    if (to == nullptr) return 0;
    destinations.push_back({&to, {}});
    return write(outgoing, destinations);
  }

  const Match& match = interest_.find(outgoing.worker, outgoing.account, subject);
  for (const SubscriptionPtr& subscription : match.plain) {
    if (accepts_subject(*subscription, subject))
      find_or_add_destination(destinations, subscription->to);
  }

  for (const MatchedGroup& group : match.groups) {
    if (std::ranges::contains(outgoing.served, group.queue)) continue;
    if (outgoing.only_named && !has_token(outgoing.named, group.queue)) continue;
    const SubscriptionPtr* chosen = find_lowest_rtt_member(group, subject);
    if (chosen == nullptr) continue;
    std::string& queues = find_or_add_destination(destinations, (*chosen)->to).queues;
    if (!queues.empty()) queues += ' ';
    queues += group.queue;
  }
  return write(outgoing, destinations);
}

unsigned GatewayContext::write(const GatewayMessage& outgoing, const Destinations& destinations) {
  if (destinations.empty()) return 0;
  OutgoingMessage message = outgoing.message;
  std::string reply;
  if (!message.reply.empty() &&
      outgoing.account.recent_interest().has(message.reply, outgoing.worker.loop().now())) {
    reply = context_.dispatcher.routed_replies().prefix();
    reply += message.reply;
    message.set_reply(reply);
  }

  unsigned written = 0;
  for (const GatewayInterest::Destination& destination : destinations) {
    const RoutingFields line{.account = outgoing.account.name(), .queues = destination.queues};
    OutgoingMessage sent = message;
    MessageBody body;
    if (outgoing.trace != nullptr && !outgoing.trace->forwarded(**destination.to, sent, body))
        [[unlikely]]
      continue;
    written += write_to_server(outgoing.worker, *destination.to, sent, line) ? 1 : 0;
  }
  return written;
}

}  // namespace broker
