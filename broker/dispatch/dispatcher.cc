// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/dispatcher.h"

#include "base/json.h"
#include "broker/dispatch/delivery.h"
#include "broker/dispatch/message_trace.h"
#include "broker/dispatch/service_latency.h"
#include "broker/protocol/headers.h"
#include "broker/protocol/scan.h"

#include <algorithm>

namespace broker {

namespace {

using base::Json;

// Prefix of reply subjects of requests to other accounts: "_R_.hpyFmb.HTFB5j".
constexpr std::string_view kServiceReplyPrefix = "_R_.";

constexpr std::string_view kRequestInfo = "Nats-Request-Info";

// Reply subjects with this prefix carry acknowledgment data and must not be rewritten.
constexpr std::string_view kAckPrefix = "$JS.ACK.";

// Max chain of service imports; a longer one is treated as a cycle.
constexpr int kMaxImportDepth = 8;

constexpr char kNoEcho[] = "Not delivered because of no echo";
constexpr char kDenied[] = "Not delivered because subscription denies this subject";
constexpr char kSubscriptionClosed[] = "Not delivered because subscription is closed";
constexpr char kClientClosed[] = "Not delivered because client is closed";
constexpr char kExceeded[] = "Not delivered because auto-unsubscribe exceeded";

const InterestSource kClients;

InterestSource interest_source(const Subscription& subscription) {
  using Kind = Subscription::Kind;
  switch (subscription.kind) {
    case Kind::routed:
      return {InterestSource::Kind::route, subscription.to.get(), subscription.origin};
    case Kind::leaf: {
      const bool hub = subscription.to->leaf != nullptr && subscription.to->leaf->hub;
      return {hub ? InterestSource::Kind::hub : InterestSource::Kind::leaf,
              subscription.to.get(),
              subscription.origin};
    }
    case Kind::service:
      return {InterestSource::Kind::service};
    default:
      return {};
  }
}

std::int32_t member_count(const Subscription& subscription) {
  return subscription.queue.empty() ? 1 : subscription.weight.load();
}

bool is_from_client(const Publisher& publisher) {
  using Kind = ConnectionHandle::Kind;
  return publisher.from == nullptr || publisher.from->kind == Kind::client ||
         publisher.from->kind == Kind::internal;
}

ServerDelivery& find_or_add_delivery(std::vector<ServerDelivery>& deliveries,
                                     const std::shared_ptr<ConnectionHandle>& to,
                                     const ImportedStream* imported) {
  for (ServerDelivery& delivery : deliveries) {
    if (*delivery.to == to && delivery.imported == imported) return delivery;
  }
  return deliveries.emplace_back(ServerDelivery{&to, {}, imported});
}

// Returns 0 for closed members: a closed connection may still have many subscriptions here.
std::size_t weight_of(const Subscription& member) {
  if (!member.to->open.load(std::memory_order_relaxed)) return 0;
  const auto weight = member.weight.load(std::memory_order_relaxed);
  return weight > 0 ? static_cast<std::size_t>(weight) : 0;
}

std::size_t weight_of(const std::vector<SubscriptionPtr>& members) {
  std::size_t weight = 0;
  for (const SubscriptionPtr& member : members)
    weight += weight_of(*member);
  return weight;
}

// Returns the member at position `number` when each member is repeated by its weight; null if
// `number` is out of range.
const Subscription* weighted_choice(const std::vector<SubscriptionPtr>& members,
                                    std::size_t number) {
  for (const SubscriptionPtr& member : members) {
    const std::size_t weight = weight_of(*member);
    if (number < weight) return member.get();
    number -= weight;
  }
  return nullptr;
}

void append_queue_name(std::string& names, std::string_view name) {
  if (!names.empty()) names += ' ';
  names += name;
}

// Returns whether the message already passed this service import, or too many of them.
bool is_import_cycle(const Publisher& publisher, const ActiveServiceImport& service_import) {
  int depth = 0;
  for (const Publisher* each = &publisher; each != nullptr && each->service_import != nullptr;
       each = each->previous) {
    const bool same = each->service_import->from != nullptr &&
                      each->service_import->to == service_import.to &&
                      each->service_import->service == service_import.service;
    if (same || ++depth >= kMaxImportDepth) return true;
  }
  return false;
}

// Returns the Nats-Request-Info header for the next account. An intermediate account adds its own
// name and cannot disclose what the previous import withheld.
std::string request_info_for(const Requester& requester,
                             const ActiveServiceImport& service_import,
                             const ActiveServiceImport* previous_import,
                             std::string_view headers) {
  if (previous_import == nullptr) return requester.request_info(service_import.disclosure);

  auto previous_info = Json::parse(find_header(headers, kRequestInfo));
  if (!previous_info)
    previous_info = Json::parse(requester.request_info(previous_import->disclosure));
  Json info = Json::object();
  for (const auto& [name, value] : previous_info->fields()) {
    info.set(name, value);
    if (name == "acc") info.set("svc", service_import.from->name());
  }

  if (previous_import->disclosure != RequestorDetail::everything &&
      service_import.disclosure != RequestorDetail::account) {
    const auto server_info =
        Json::parse(requester.request_info(RequestorDetail::account_and_server));
    for (const char* name : {"server", "cluster"}) {
      if (const Json* field = server_info ? server_info->find(name) : nullptr)
        info.set(name, *field);
    }
  }
  return info.dump();
}

// Returns why a subscription does not receive the message, in nats-server's words; empty if it
// does.
std::string_view undeliverable_reason(const Publisher& publisher,
                                      const Subscription& to,
                                      std::string_view subject) {
  const std::int64_t max_messages = to.max.load(std::memory_order_relaxed);
  if (!publisher.echo && publisher.from == to.to.get()) return kNoEcho;
  if (to.except != nullptr && to.except->match(subject)) return kDenied;
  if (to.closed.load(std::memory_order_relaxed)) return kSubscriptionClosed;
  if (!to.to->open.load(std::memory_order_relaxed)) return kClientClosed;
  return max_messages > 0 && to.delivered.load(std::memory_order_relaxed) >= max_messages
             ? kExceeded
             : "";
}

}  // namespace

unsigned Dispatcher::publish(Worker& worker,
                             Account& account,
                             const OutgoingMessage& message,
                             const Publisher& publisher) {
  const PublishContext context{worker, account, message, publisher};
  if (publisher.from != nullptr && publisher.from->reply_routes != nullptr) {
    const auto routed = publisher.from->reply_routes->find(message.subject, worker.loop().now());
    if (routed) return send_routed_reply(context, *routed);
  }
  const Match& match = worker.match(account, message.subject);
  unsigned receivers = 0;
  for (const SubscriptionPtr& subscription : match.plain)
    receivers += deliver(context, subscription) ? 1 : 0;
  if (match.scope == Match::MatchScope::nothing && gateways_ == nullptr) [[likely]]
    return receivers;
  return receivers + forward_message(context, match);
}

unsigned Dispatcher::forward_message(const PublishContext& context, const Match& match) {
  unsigned receivers = 0;
  const bool plain = is_from_client(context.publisher) && context.publisher.trace == nullptr;
  if (match.scope == Match::MatchScope::routes && plain) [[likely]] {
    receivers += write_routes(context, match);
  } else if (match.scope != Match::MatchScope::nothing) {
    receivers += forward_to_servers(context, match);
  }
  if (gateways_ != nullptr) receivers += forward_to_gateways(context);
  if (match.service_imports.empty()) return receivers;
  return receivers + forward_to_imports(context, match.service_imports, ImportFilter::all);
}

unsigned Dispatcher::publish_remote(Worker& worker,
                                    Account& account,
                                    const OutgoingMessage& message,
                                    const RemoteOrigin& arrival,
                                    const Publisher& publisher) {
  const PublishContext context{worker, account, message, publisher, &arrival};
  const std::string_view headers = message.body.substr(0, message.header_bytes);
  if (may_have_trace_header(headers) && publisher.trace == nullptr) [[unlikely]]
    return publish_traced(context);
  return deliver_arrived(context);
}

unsigned Dispatcher::deliver_arrived(const PublishContext& context) {
  const auto& [worker, account, message, publisher, remote] = context;
  const RemoteOrigin& arrival = *remote;
  const bool from_leaf = arrival.connection.kind == ConnectionHandle::Kind::leaf;
  if (!from_leaf && routed_replies_.enabled()) {
    if (const auto routed = parse_routed_reply(message.subject))
      return deliver_routed_reply(context, *routed);
  }

  const Match& match = worker.match(account, message.subject);
  if (!from_leaf && may_be_sampled(message.reply)) requests_.record_remote_sample(context);
  unsigned receivers = 0;
  for (const SubscriptionPtr& subscription : match.plain)
    receivers += deliver(context, subscription) ? 1 : 0;

  const bool from_route = arrival.connection.kind == ConnectionHandle::Kind::route;
  const bool routes_done = match.scope == Match::MatchScope::routes && from_route;
  if (match.scope != Match::MatchScope::nothing && !routes_done)
    receivers += forward_to_servers(context, match);
  if (from_leaf && gateways_ != nullptr) receivers += forward_to_gateways(context);
  worker.served().clear();  // its elements point into this match

  if (match.service_imports.empty()) return receivers;
  // A server of this cluster has already forwarded the message to imports; a leaf node cannot.
  return receivers + forward_to_imports(context,
                                        match.service_imports,
                                        from_leaf ? ImportFilter::all : ImportFilter::responses);
}

bool Dispatcher::deliver(const PublishContext& context, const SubscriptionPtr& subscription) {
  if (context.message.reply.starts_with(kRoutedReplies)) [[unlikely]]
    return deliver_gateway_request(context, subscription);
  if (subscription->imported == nullptr) [[likely]]
    return deliver_here(context, subscription);
  return deliver_imported(context, subscription);
}

bool Dispatcher::deliver_here(const PublishContext& context, const SubscriptionPtr& subscription) {
  if (context.publisher.trace != nullptr) [[unlikely]]
    return deliver_traced(context, subscription);
  Subscription& to = *subscription;
  if (to.closed.load(std::memory_order_relaxed) || !to.to->open.load(std::memory_order_relaxed))
    return false;
  if (!context.publisher.echo && context.publisher.from == to.to.get()) return false;
  if (to.except != nullptr && to.except->match(context.message.subject)) return false;

  const std::int64_t max_messages = to.max.load(std::memory_order_relaxed);
  const std::int64_t delivered = context.worker.count(to.delivered);
  if (max_messages > 0 && delivered > max_messages) return false;
  if (ResponsePermissions* const permits = to.to->reply_permits; permits != nullptr) {
    if (!context.message.reply.empty())
      permits->grant(context.message.reply, context.worker.loop().now());
  }
  const bool written = write_to_client(context.worker, to, context.message);
  if (max_messages > 0 && delivered == max_messages) {
    unsubscribe(context.account, to);
    context.worker.all().at(to.to->worker).post([subscription](Worker&) {
      if (subscription->to->endpoint != nullptr)
        subscription->to->endpoint->on_max_delivered(subscription);
    });
  }
  return written;
}

bool Dispatcher::deliver_to_local(const PublishContext& context,
                                  const MatchedGroup& group,
                                  std::size_t first) {
  for (std::size_t i = 0; i < group.local.size(); ++i) {
    if (deliver(context, group.local[(first + i) % group.local.size()])) return true;
  }
  return false;
}

std::optional<std::string> Dispatcher::map(const SubjectMappings& mappings,
                                           std::string_view subject,
                                           Worker& worker) const {
  std::string cluster;
  if (mappings.is_scoped()) {
    const std::lock_guard lock(mutex_);
    cluster = cluster_name_;
  }
  return mappings.map(subject, cluster, worker.random());
}

void Dispatcher::set_cluster_name(std::string name) {
  const std::lock_guard lock(mutex_);
  cluster_name_ = std::move(name);
}

void Dispatcher::subscribe(Account& account, const SubscriptionPtr& subscription) {
  const Subscription& added = *subscription;
  account.subscriptions().insert(subscription);
  if (added.kind == Subscription::Kind::local) {
    interest_.add(account, added.subject, added.queue, kClients);
    if (routed_replies_.enabled())
      account.recent_interest().add(subscription, std::chrono::steady_clock::now());
  } else if (added.kind != Subscription::Kind::hidden) {
    interest_.add(account, added.subject, added.queue, interest_source(added), member_count(added));
  }
}

void Dispatcher::unsubscribe(Account& account, Subscription& subscription) {
  if (subscription.closed.exchange(true)) return;
  account.subscriptions().remove(subscription);
  if (subscription.kind == Subscription::Kind::local) {
    interest_.remove(
        account, subscription.subject, subscription.queue, kClients, subscription.weight);
  } else if (subscription.kind != Subscription::Kind::hidden) {
    interest_.remove(account,
                     subscription.subject,
                     subscription.queue,
                     interest_source(subscription),
                     member_count(subscription));
  }
}

void Dispatcher::set_queue_weight(Account& account,
                                  Subscription& subscription,
                                  std::int32_t weight) {
  const std::int32_t before = subscription.weight.exchange(weight);
  if (subscription.queue.empty() || before == weight) return;
  interest_.add(account,
                subscription.subject,
                subscription.queue,
                interest_source(subscription),
                weight - before);
}

// ---- queue groups, and forwarding to other servers

// Forwarding rules for a message, derived from its source.
struct Dispatcher::ForwardingRules {
  bool to_routes = true;
  bool to_hub = true;  // leaf connections to the hub
  bool ranks_leafs_equally =
      false;  // members behind leaf nodes without a cluster rank like all others
  const ConnectionHandle* excluded_leaf = nullptr;  // the leaf connection that sent the message
  std::string_view origin = {};  // the cluster of the leaf nodes that sent the message

  // `subscription` belongs to a leaf connection, or to a route on behalf of its leaf nodes.
  bool allows(const PublishContext& context, const Subscription& subscription) const {
    const ConnectionHandle& to = *subscription.to;
    if (!origin.empty() && subscription.origin == origin) return false;
    if (to.kind == ConnectionHandle::Kind::route) return to_routes;
    const std::string_view subject = context.message.subject;
    if (&to == excluded_leaf || subscription.closed.load(std::memory_order_relaxed)) return false;
    if (subscription.except != nullptr && subscription.except->match(subject)) return false;
    return to.leaf == nullptr || to.leaf->allowed == nullptr || to.leaf->allowed->match(subject);
  }

  // Which queue members behind leaf nodes are eligible: `near` means only those without an origin
  // cluster. Source: observed on 2.10.27 and 2.15.1; up to 2.9.10 all were near
  enum class Distance : std::uint8_t { near, any };

  bool is_eligible(Distance distance,
                   const PublishContext& context,
                   const Subscription& leaf) const {
    return (distance == Distance::any || leaf.origin.empty()) && allows(context, leaf);
  }

  const Subscription* choose_member(Distance distance,
                                    const PublishContext& context,
                                    const std::vector<SubscriptionPtr>& leafs) const;
  std::size_t total_queue_weight(Distance distance,
                                 const PublishContext& context,
                                 const std::vector<SubscriptionPtr>& leafs) const;
};

std::size_t Dispatcher::ForwardingRules::total_queue_weight(
    Distance distance,
    const PublishContext& context,
    const std::vector<SubscriptionPtr>& leafs) const {
  std::size_t weight = 0;
  for (const SubscriptionPtr& leaf : leafs)
    weight += is_eligible(distance, context, *leaf) ? weight_of(*leaf) : 0;
  return weight;
}

// Returns a random eligible member, weighted by group size; null if there is none.
const Subscription* Dispatcher::ForwardingRules::choose_member(
    Distance distance,
    const PublishContext& context,
    const std::vector<SubscriptionPtr>& leafs) const {
  const std::size_t weight = total_queue_weight(distance, context, leafs);
  if (weight == 0) return nullptr;
  std::size_t number = context.worker.random()() % weight;
  for (const SubscriptionPtr& leaf : leafs) {
    const std::size_t member_weight = is_eligible(distance, context, *leaf) ? weight_of(*leaf) : 0;
    if (number < member_weight) return leaf.get();
    number -= member_weight;
  }
  return nullptr;
}

Dispatcher::ForwardingRules Dispatcher::forwarding_rules(const PublishContext& context) {
  ForwardingRules rules;
  const ConnectionHandle* from =
      context.arrival != nullptr ? &context.arrival->connection : context.publisher.from;
  if (from == nullptr) return rules;
  switch (from->kind) {
    case ConnectionHandle::Kind::route:
      rules.to_routes = false;
      rules.to_hub = context.message.subject.starts_with(kServiceReplyPrefix);
      if (context.arrival != nullptr) rules.origin = context.arrival->origin;
      break;
    case ConnectionHandle::Kind::leaf:
      rules.excluded_leaf = from;
      if (from->leaf == nullptr) break;
      rules.to_routes = !from->leaf->hub;
      rules.origin = from->leaf->cluster;
      break;
    case ConnectionHandle::Kind::gateway:
      rules.ranks_leafs_equally = true;
      break;
    default:
      break;
  }
  return rules;
}

// Fast path: only routes, and no queue groups.
unsigned Dispatcher::write_routes(const PublishContext& context, const Match& match) {
  if (is_sampled_reply(context.message.subject)) requests_.send_latency_half(context);
  unsigned written = 0;
  for (const auto& route : match.routes) {
    if (!route->open.load(std::memory_order_relaxed)) continue;
    written +=
        write_to_route(context.worker, route, context.message, context.account.name(), {}) ? 1 : 0;
  }
  return written;
}

unsigned Dispatcher::forward_to_servers(const PublishContext& context, const Match& match) {
  auto& deliveries = context.worker.server_deliveries();
  deliveries.clear();
  const ForwardingRules rules = forwarding_rules(context);
  if (rules.to_routes) {
    for (const auto& route : match.routes)
      deliveries.push_back({&route});
  }
  for (const SubscriptionPtr& leaf : match.leafs) {
    const bool hub = leaf->to->leaf != nullptr && leaf->to->leaf->hub;
    if ((rules.to_hub || !hub) && rules.allows(context, *leaf))
      find_or_add_delivery(deliveries, leaf->to, leaf->imported.get());
  }

  unsigned receivers = 0;
  for (const MatchedGroup& group : match.groups) {
    if (context.arrival != nullptr && !has_token(context.arrival->queues, group.queue)) continue;
    receivers += serve_group(context, rules, group) ? 1 : 0;
  }
  return receivers + write_deliveries(context, rules);
}

bool Dispatcher::serve_group(const PublishContext& context,
                             const ForwardingRules& rules,
                             const MatchedGroup& group) {
  if (!deliver_to_group(context, rules, group)) return false;
  if (gateways_ != nullptr) context.worker.served().push_back(group.queue);
  return true;
}

// Returns true if a local member received the message; remote servers are counted when they are
// written to.
bool Dispatcher::deliver_to_group(const PublishContext& context,
                                  const ForwardingRules& rules,
                                  const MatchedGroup& group) {
  auto& random = context.worker.random();
  const std::size_t local = group.local.size();
  const std::size_t routed = rules.to_routes ? weight_of(group.routed) : 0;
  const std::size_t leafs =
      rules.ranks_leafs_equally
          ? rules.total_queue_weight(ForwardingRules::Distance::near, context, group.leafs)
          : 0;

  const Subscription* chosen = nullptr;
  if (const std::size_t candidates = local + routed + leafs; candidates > 0) {
    std::size_t number = random() % candidates;
    if (number < local) {
      if (deliver_to_local(context, group, number)) return true;
      number = local + (routed > 0 ? random() % routed : 0);
    }
    // A number beyond the total routed weight falls through to the leaf nodes. This also happens if
    // a weight was lowered concurrently.
    if (routed > 0) chosen = weighted_choice(group.routed, number - local);
  }

  if (chosen == nullptr && leafs > 0)
    chosen = rules.choose_member(ForwardingRules::Distance::near, context, group.leafs);
  if (chosen == nullptr)
    chosen = rules.choose_member(ForwardingRules::Distance::any, context, group.leafs);
  if (chosen == nullptr) return false;

  append_queue_name(
      find_or_add_delivery(context.worker.server_deliveries(), chosen->to, chosen->imported.get())
          .queues,
      group.queue);
  return false;
}

unsigned Dispatcher::write_deliveries(const PublishContext& context, const ForwardingRules& rules) {
  if (context.arrival == nullptr && is_sampled_reply(context.message.subject))
    requests_.send_latency_half(context);
  unsigned written = 0;
  for (const ServerDelivery& delivery : context.worker.server_deliveries()) {
    const auto& to = *delivery.to;
    if (!to->open.load(std::memory_order_relaxed)) continue;

    RoutingFields line{.account = context.account.name(), .queues = delivery.queues};
    if (to->kind == ConnectionHandle::Kind::leaf) {
      if (ResponsePermissions* const permits = to->reply_permits;
          permits != nullptr && !context.message.reply.empty())
        permits->grant(context.message.reply, context.worker.loop().now());
    } else if (rules.excluded_leaf != nullptr &&
               to->supports_origins.load(std::memory_order_relaxed)) {
      line.origin = rules.origin;
    }

    OutgoingMessage message = context.message;
    std::string translated;
    if (delivery.imported != nullptr)
      message.subject = translated = delivery.imported->translate(message.subject);
    MessageBody body;
    if (MessageTrace* const trace = context.publisher.trace; trace != nullptr) [[unlikely]] {
      if (!trace->forwarded(*to, message, body)) continue;
    }

    if (!write_to_server(context.worker, to, message, line)) continue;
    ++written;
    if (gateways_ == nullptr) continue;
    for_each_token(delivery.queues,
                   [&](std::string_view name) { context.worker.served().push_back(name); });
  }
  return written;
}

unsigned Dispatcher::forward_to_gateways(const PublishContext& context) {
  const std::string_view named =
      context.arrival != nullptr ? context.arrival->queues : std::string_view();
  const unsigned taken = gateways_->send({context.worker,
                                          context.account,
                                          context.message,
                                          context.worker.served(),
                                          context.arrival != nullptr,
                                          named,
                                          context.publisher.trace});
  context.worker.served().clear();
  return taken;
}

// ---- requests from other clusters, and their replies

// Delivers a request with a routed reply; the responder receives the original reply subject.
bool Dispatcher::deliver_gateway_request(const PublishContext& context,
                                         const SubscriptionPtr& subscription) {
  const auto routed = parse_routed_reply(context.message.reply);
  OutgoingMessage message = context.message;
  message.set_reply(routed ? routed->subject : std::string_view());
  const auto& routes = subscription->to->reply_routes;
  if (routed && routes != nullptr)
    routes->remember(routed->subject, context.message.reply, context.worker.loop().now());
  return deliver({context.worker, context.account, message, context.publisher, context.arrival},
                 subscription);
}

// Sends a routed reply to the requesting cluster and to the hub, which may have a gateway to it.
// Local subscribers do not receive it.
unsigned Dispatcher::send_routed_reply(const PublishContext& context, std::string_view routed) {
  if (is_sampled_reply(context.message.subject)) requests_.send_latency_half(context);
  OutgoingMessage message = context.message;
  message.subject = routed;
  const PublishContext answer{context.worker, context.account, message, context.publisher};
  Match servers;
  servers.leafs = context.worker.match(context.account, routed).leafs;
  unsigned receivers = !servers.leafs.empty() ? forward_to_servers(answer, servers) : 0;
  if (gateways_ != nullptr) receivers += forward_to_gateways(answer);
  // At least 1, as in nats-server, even without a connection to the cluster.
  return std::max(receivers, 1U);
}

// Delivers a reply from another cluster, received from a gateway or from the server of this cluster
// that has the gateway.
unsigned Dispatcher::deliver_routed_reply(const PublishContext& context,
                                          const RoutedReply& routed) {
  if (!routed_replies_.is_our_cluster(routed)) return 0;
  if (context.arrival->connection.kind == ConnectionHandle::Kind::gateway &&
      !routed_replies_.is_this_server(routed)) {
    if (const auto route = routed_replies_.server(routed.server))
      return write_to_server(
                 context.worker, route, context.message, {.account = context.account.name()})
                 ? 1
                 : 0;
  }

  OutgoingMessage message = context.message;
  message.subject = routed.subject;
  const Publisher server_publisher;
  const PublishContext answer{context.worker, context.account, message, server_publisher};

  const Match& match = context.worker.match(context.account, message.subject);
  unsigned receivers = 0;
  for (const SubscriptionPtr& subscription : match.plain)
    receivers += deliver(answer, subscription) ? 1 : 0;
  if (match.scope != Match::MatchScope::nothing) receivers += forward_to_servers(answer, match);
  if (gateways_ != nullptr && !message.subject.starts_with(kServiceReplyPrefix))
    receivers += forward_to_gateways(answer);
  context.worker.served().clear();

  if (match.service_imports.empty()) return receivers;
  return receivers + forward_to_imports(answer, match.service_imports, ImportFilter::responses);
}

// ---- service and stream imports: messages between accounts

// `service_imports` is copied on purpose: publishing to another account may evict the match that
// contains it from the cache.
// NOLINTBEGIN(performance-unnecessary-value-param)
unsigned Dispatcher::forward_to_imports(const PublishContext& context,
                                        std::vector<SubscriptionPtr> service_imports,
                                        ImportFilter filter) {
  // NOLINTEND(performance-unnecessary-value-param)
  unsigned receivers = 0;
  for (const SubscriptionPtr& subscription : service_imports) {
    if (subscription->closed.load(std::memory_order_relaxed)) continue;
    const ActiveServiceImport& service_import = *subscription->service_import;
    if (service_import.from == nullptr) {
      receivers += forward_response(context, service_import);
    } else if (filter == ImportFilter::all) {
      receivers += forward_request(context, service_import);
    }
  }
  return receivers;
}

unsigned Dispatcher::forward_request(const PublishContext& context,
                                     const ActiveServiceImport& service_import) {
  if (is_import_cycle(context.publisher, service_import)) return 0;

  std::string reply(context.message.reply);
  const bool has_new_reply = !reply.empty() && !reply.starts_with(kAckPrefix);
  const auto sample = requests_.start_latency_sample(context, service_import);
  if (has_new_reply) {
    reply = requests_.add_pending_response(context.worker,
                                           *service_import.to,
                                           {service_import.from,
                                            std::move(reply),
                                            service_import.response,
                                            service_import.threshold,
                                            sample});
  }

  OutgoingMessage message = context.message;
  message.set_reply(reply);
  std::string subject;
  if (service_import.to_exporter) {
    message.subject = subject = service_import.to_exporter->apply(message.subject);
  } else if (!service_import.subject.empty()) {
    message.subject = service_import.subject;
  }

  MessageBody trace_body;
  bool is_allowed = true;
  if (context.publisher.trace != nullptr) [[unlikely]]
    is_allowed = trace_import(context, service_import, message, trace_body);
  MessageBody info_body;
  if (const Requester* requester = context.publisher.requester) {
    const std::string_view headers = message.body.substr(0, message.header_bytes);
    set_header(
        message,
        kRequestInfo,
        request_info_for(*requester, service_import, context.publisher.service_import, headers),
        info_body);
  }

  const unsigned receivers =
      is_allowed ? publish_in_account(context, *service_import.to, message, service_import) : 0;
  if (receivers > 0 || !has_new_reply) return receivers;
  requests_.fail_without_responders(context.worker, *service_import.to, reply);
  return 0;
}

unsigned Dispatcher::forward_response(const PublishContext& context,
                                      const ActiveServiceImport& service_import) {
  const auto request = requests_.take_answered(context);
  if (!request) return 0;

  OutgoingMessage message = context.message;
  message.subject = request->reply;
  // The response may be a request itself.
  std::string reply(message.reply);
  const bool has_new_reply = !reply.empty() && !reply.starts_with(kAckPrefix);
  if (has_new_reply) {
    reply = requests_.add_pending_response(
        context.worker,
        *request->account,
        {&context.account, std::move(reply), request->response, request->threshold});
    message.set_reply(reply);
  }

  const unsigned receivers =
      publish_in_account(context, *request->account, message, service_import);
  if (receivers > 0) return receivers;
  // The requester is gone; later responses cannot be delivered.
  RequestTracker::remove_pending_response(context.account, context.message.subject);
  if (has_new_reply) RequestTracker::remove_pending_response(*request->account, reply);
  return 0;
}

// Publishes in account `to`, with its subject mappings.
unsigned Dispatcher::publish_in_account(const PublishContext& context,
                                        Account& to,
                                        OutgoingMessage message,
                                        const ActiveServiceImport& service_import) {
  std::string mapped;
  if (const auto mappings = to.settings()->mappings) {
    if (auto target = map(*mappings, message.subject, context.worker))
      message.subject = mapped = *std::move(target);
  }
  Publisher publisher = context.publisher;
  publisher.service_import = &service_import;
  publisher.previous = &context.publisher;
  if (service_import.from != nullptr && !service_import.allow_trace) publisher.trace = nullptr;
  return publish(context.worker, to, message, publisher);
}

bool Dispatcher::deliver_imported(const PublishContext& context,
                                  const SubscriptionPtr& subscription) {
  if (context.publisher.service_import != nullptr) return false;
  const std::string subject = subscription->imported->translate(context.message.subject);
  OutgoingMessage message = context.message;
  message.subject = subject;
  Publisher publisher = context.publisher;
  MessageBody body;
  if (publisher.trace != nullptr) [[unlikely]] {
    publisher.trace->exported(subscription->imported->importer, subject);
    if (!subscription->imported->allow_trace) {
      if (publisher.trace->only()) return false;
      disable_trace(message, body);
      publisher.trace = nullptr;
    }
  }
  return deliver_here({context.worker, context.account, message, publisher}, subscription);
}

// ---- traced messages: delivered as usual, with an event for each step

bool Dispatcher::deliver_traced(const PublishContext& context,
                                const SubscriptionPtr& subscription) {
  MessageTrace& trace = *context.publisher.trace;
  std::string_view reason =
      undeliverable_reason(context.publisher, *subscription, context.message.subject);
  Publisher untraced = context.publisher;
  untraced.trace = nullptr;
  if (reason.empty() && !trace.only() &&
      !deliver_here({context.worker, context.account, context.message, untraced, context.arrival},
                    subscription))
    reason = kClientClosed;
  const ImportedStream* imported = subscription->imported.get();
  trace.delivered(*subscription, imported ? imported->importer : context.account.name(), reason);
  return reason.empty();
}

// If the import allows traces, adds a reply subject for trace events of the other account.
// Otherwise disables the trace there; returns false for a trace-only message, which must not be
// forwarded.
bool Dispatcher::trace_import(const PublishContext& context,
                              const ActiveServiceImport& service_import,
                              OutgoingMessage& message,
                              MessageBody& body) {
  MessageTrace& trace = *context.publisher.trace;
  trace.service_imported(service_import.to->name(), context.message.subject, message.subject);
  if (!service_import.allow_trace && trace.only()) return false;
  if (!service_import.allow_trace) {
    disable_trace(message, body);
    return true;
  }
  const std::string back = requests_.add_pending_response(
      context.worker,
      *service_import.to,
      {service_import.from, trace.to(), ResponseType::stream, service_import.threshold});
  set_header(message, kTraceDestHeader, back, body);
  return true;
}

// The first server already made the sampling decision, so `random_percent` is 0 here.
unsigned Dispatcher::publish_traced(const PublishContext& context) {
  const std::string_view headers = context.message.body.substr(0, context.message.header_bytes);
  auto options = parse_trace_options(headers, context.account.settings()->rules.trace, 0);
  if (!options) return deliver_arrived(context);
  MessageTrace trace(
      *std::move(options), context.arrival->connection, context.account.name(), context.message);
  Publisher publisher = context.publisher;
  publisher.trace = &trace;
  const unsigned receivers = deliver_arrived(
      {context.worker, context.account, context.message, publisher, context.arrival});
  publish_trace(context.account, trace);
  return receivers;
}

void Dispatcher::publish_trace(Account& account, const MessageTrace& trace) const {
  if (trace_publisher_) trace_publisher_(account, trace.to(), trace.report());
}

}  // namespace broker
