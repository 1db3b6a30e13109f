// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/dispatch/connection_handle.h"

#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// Routing of replies to requests from other clusters. A request whose reply subject was subscribed
// to only recently is sent with a routed reply subject, because the remote cluster may not have
// received that interest yet:
//
//   _GR_.<hash of the requesting cluster's name>.<hash of the requesting server's id>.<reply
//   subject>
//
// A message to such a subject is sent to that cluster, then to that server, and there published on
// the original reply subject. Responders never receive the routed form. Source: nats-server
// server/gateway.go (gwReplyPrefix, sendMsgToGateways, handleGatewayReply)
namespace broker {

inline constexpr std::string_view kRoutedReplies = "_GR_.";
inline constexpr std::string_view kLegacyRoutedReplies = "$GR.";  // used by servers before 2.2

struct RoutedReply {
  std::string_view cluster = {};  // hashes
  std::string_view server = {};
  std::string_view subject = {};  // the original reply subject
};

// Splits a gateway reply subject ("_GR_.<cluster>.<server>.<reply>") into its parts. Returns
// nullopt for any other subject.
std::optional<RoutedReply> parse_routed_reply(std::string_view subject);

// The connections used to forward gateway replies ("_GR_." subjects). Thread-safe, except set_up().
class RoutedReplyTable {
 public:
  // Enables routed replies on a server with gateways. Call before the workers start.
  void set_up(std::string_view cluster, std::string_view server_id);

  bool enabled() const { return !prefix_.empty(); }

  const std::string& prefix() const { return prefix_; }  // "_GR_.k8sT2m.Q0pR1s."

  // Adds a connection to another cluster, or to another server of this cluster.
  void add_cluster(std::string_view name, const std::shared_ptr<ConnectionHandle>& to);
  void add_server(std::string_view id, const std::shared_ptr<ConnectionHandle>& to);
  void remove(const ConnectionHandle& connection);

  bool is_our_cluster(const RoutedReply& reply) const { return reply.cluster == cluster_; }

  bool is_this_server(const RoutedReply& reply) const { return reply.server == server_; }

  // Returns the connection to the cluster or server with this hash, or null if there is none.
  std::shared_ptr<ConnectionHandle> cluster(std::string_view hash) const;
  std::shared_ptr<ConnectionHandle> server(std::string_view hash) const;

 private:
  struct Entry {
    std::string hash;
    std::shared_ptr<ConnectionHandle> to;
  };

  using Connections = std::vector<Entry>;
  static std::shared_ptr<ConnectionHandle> find(const Connections& entries, std::string_view hash);

  std::string cluster_;  // hashes of this server; set before other threads read them
  std::string server_;
  std::string prefix_;
  mutable std::mutex mutex_;
  Connections clusters_;  // guarded by mutex_
  Connections servers_;   // guarded by mutex_
};

}  // namespace broker
