// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "broker/accounts/account.h"
#include "broker/accounts/active_service_import.h"
#include "broker/dispatch/connection_handle.h"
#include "broker/dispatch/gateway_sender.h"
#include "broker/dispatch/interest_registry.h"
#include "broker/dispatch/publish_context.h"
#include "broker/dispatch/request_tracker.h"
#include "broker/dispatch/routed_reply_table.h"
#include "broker/dispatch/worker.h"
#include "broker/protocol/headers.h"
#include "broker/protocol/writer.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Matches published messages with subscriptions and delivers them.
//
//   from \ to        clients  routes  leaf nodes           other clusters
//   client            all      all     all                  yes
//   leaf node         all      all     of other clusters    yes
//   hub               all      none    of other clusters    yes
//   route             all      none    of other clusters,   no
//                                      not the hub
//   other cluster     all      all     all                  no
//
// A message is never sent back to the server that it came from. A server receives each message
// once, with the names of the queue groups that it must serve; a message from a server is delivered
// only to the queue groups that it names.
//
// Queue selection: local members have weight 1, a route the number of its members; the choice is
// uniform. A selected route is final; a local member that cannot receive the message is replaced by
// the next one. Messages from routes stay with local members as long as there are any. Members
// behind leaf nodes, of this server or of others in the cluster, are selected only if there are no
// nearer ones; for messages from other clusters, members behind leaf nodes without a cluster rank
// like all others. Source: nats-server server/client.go (processMsgResults), checked on 2.9.10,
// 2.10.27, 2.15.1
//
// A subscription may be a service import (accounts/active_service_import.h): the message is then
// also published in the exporting account, with a reply subject that leads back. It may also be a
// shadow subscription of an account that imports a stream: the subject is then translated for that
// account. Messages that entered an account through a service import are not exported as a stream.
//
// Threads: each method runs on the thread of the worker that it is given; workers run concurrently.
// subscribe() and unsubscribe() are thread-safe.
namespace broker {

class Dispatcher {
 public:
  // Returns the number of destinations that accepted the message; 0 means "no responders".
  unsigned publish(Worker& worker,
                   Account& account,
                   const OutgoingMessage& message,
                   const Publisher& publisher);

  unsigned publish_remote(Worker& worker,
                          Account& account,
                          const OutgoingMessage& message,
                          const RemoteOrigin& arrival,
                          const Publisher& publisher = {});

  // Adds the subscription to the sublist and, unless hidden, to the interest registry.
  // unsubscribe() is idempotent and thread-safe.
  void subscribe(Account& account, const SubscriptionPtr& subscription);
  void unsubscribe(Account& account, Subscription& subscription);

  // Updates the number of members that a queue group has on a remote server.
  void set_queue_weight(Account& account, Subscription& subscription, std::int32_t weight);

  // Enables forwarding to other clusters. Call before the workers start.
  void set_gateways(GatewaySender& gateways) { gateways_ = &gateways; }

  // The connections used to forward gateway replies ("_GR_." subjects) to the requester.
  RoutedReplyTable& routed_replies() { return routed_replies_; }

  bool has_gateways() const { return gateways_ != nullptr; }

  InterestRegistry& interest() { return interest_; }

  RequestTracker& requests() { return requests_; }

  // Applies an account's subject mappings; see SubjectMappings::map().
  std::optional<std::string> map(const SubjectMappings& mappings,
                                 std::string_view subject,
                                 Worker& worker) const;

  // Name of this cluster, for cluster-scoped mappings.
  void set_cluster_name(std::string name);

  // Publishes trace events to a subject of the account. Set before the workers start.
  using TracePublisher =
      std::function<void(Account&, const std::string& subject, base::Json events)>;

  void set_trace_publisher(TracePublisher publisher) { trace_publisher_ = std::move(publisher); }

  void publish_trace(Account& account, const MessageTrace& trace) const;

 private:
  struct ForwardingRules;

  unsigned deliver_arrived(const PublishContext& context);
  bool deliver(const PublishContext& context, const SubscriptionPtr& subscription);
  bool deliver_here(const PublishContext& context, const SubscriptionPtr& subscription);
  unsigned forward_message(const PublishContext& context, const Match& match);
  bool deliver_to_local(const PublishContext& context,
                        const MatchedGroup& group,
                        std::size_t first);

  // Queue groups and forwarding to other servers.
  static ForwardingRules forwarding_rules(const PublishContext& context);
  unsigned forward_to_servers(const PublishContext& context, const Match& match);
  unsigned write_routes(const PublishContext& context, const Match& match);
  bool serve_group(const PublishContext& context,
                   const ForwardingRules& rules,
                   const MatchedGroup& group);
  bool deliver_to_group(const PublishContext& context,
                        const ForwardingRules& rules,
                        const MatchedGroup& group);
  unsigned write_deliveries(const PublishContext& context, const ForwardingRules& rules);
  unsigned forward_to_gateways(const PublishContext& context);

  // Requests from other clusters and their replies.
  bool deliver_gateway_request(const PublishContext& context, const SubscriptionPtr& subscription);
  unsigned send_routed_reply(const PublishContext& context, std::string_view routed);
  unsigned deliver_routed_reply(const PublishContext& context, const RoutedReply& routed);

  // Service and stream imports.
  enum class ImportFilter { all, responses };
  unsigned forward_to_imports(const PublishContext& context,
                              std::vector<SubscriptionPtr> service_imports,
                              ImportFilter filter);
  unsigned forward_request(const PublishContext& context,
                           const ActiveServiceImport& service_import);
  unsigned forward_response(const PublishContext& context,
                            const ActiveServiceImport& service_import);
  unsigned publish_in_account(const PublishContext& context,
                              Account& to,
                              OutgoingMessage message,
                              const ActiveServiceImport& service_import);
  bool deliver_imported(const PublishContext& context, const SubscriptionPtr& subscription);

  // Traced messages.
  unsigned publish_traced(const PublishContext& context);
  bool deliver_traced(const PublishContext& context, const SubscriptionPtr& subscription);
  bool trace_import(const PublishContext& context,
                    const ActiveServiceImport& service_import,
                    OutgoingMessage& message,
                    MessageBody& body);

  RequestTracker requests_{*this};
  RoutedReplyTable routed_replies_;
  InterestRegistry interest_;
  TracePublisher trace_publisher_;     // null: traces are not published
  GatewaySender* gateways_ = nullptr;  // null: no other clusters
  mutable std::mutex mutex_;
  std::string cluster_name_;  // guarded by mutex_
};

}  // namespace broker
