// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/mesh.h"
#include "broker/dispatch/gateway_sender.h"
#include "broker/gateway/gateway_interest.h"
#include "broker/gateway/gateway_table.h"
#include "broker/gateway/known_clusters.h"
#include "broker/gateway/settings.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// State shared by all gateway connections of a server, and the dispatcher's sender to remote
// clusters.
namespace broker {

// This server's INFO fields. Populated from the server options.
struct GatewayIdentity {
  std::string server_id = {};
  std::string server_name = {};
  std::string version = {};
  std::string host = {};  // advertised host if the listener is bound to all addresses
  bool headers = true;
  std::int64_t max_payload = nats::kMaxPayloadBytes;
  std::size_t max_control_line = nats::kMaxControlLineBytes;
  std::size_t max_pending = nats::kMaxPendingBytes;
};

// TLS contexts of the local gateway block and of remotes with their own tls block.
struct GatewayTls {
  std::shared_ptr<const TlsContext> own = {};                             // null: no TLS
  std::map<std::string, std::shared_ptr<const TlsContext>> remotes = {};  // by cluster

  std::shared_ptr<const TlsContext> to(const std::string& cluster) const {
    const auto found = remotes.find(cluster);
    return found == remotes.end() ? own : found->second;
  }
};

// State shared by all gateway connections. Thread-safe after set_hooks(), unless noted otherwise.
class GatewayContext final : public GatewaySender {
 public:
  GatewayContext(ServerContext context, GatewayIdentity identity, GatewaySettings settings);

  // Callbacks for gateway events. They must be set before the first connection and may run on any
  // worker thread.
  struct Hooks {
    std::function<void(const std::string& cluster)> found;  // new cluster to dial
    std::function<void(const std::string& cluster)> lost;   // outbound connection closed
    std::function<void(const std::string& line)> send_to_routes;
    // Whether a server of the local cluster has this name.
    std::function<bool(const std::string& name)> is_member;
  };

  void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }

  const Hooks& hooks() const { return hooks_; }

  const ServerContext& server_context() const { return context_; }

  const GatewayIdentity& identity() const { return identity_; }

  const GatewaySettings& settings() const { return settings_; }  // constant after construction

  GatewayTls tls() const;
  void set_tls(GatewayTls tls);

  void set_address(const Address& listening);  // address that the listener is bound to
  Address address() const;

  GatewayTable& table() { return table_; }

  KnownClusters& known() { return known_; }

  const KnownClusters& known() const { return known_; }

  GatewayInterest& interest() { return interest_; }

  // Gateway addresses, "host:port", of this server and of all servers in the local cluster.
  std::string url() const;
  std::vector<std::string> urls() const;

  // Adds or removes the gateway address of a server in the local cluster. Sends the updated list to
  // all inbound gateways.
  void add_url(const std::string& url);
  void remove_url(const std::string& url);

  // Suppresses address updates during shutdown, when routes close one after another.
  void start_shutdown() { is_shutting_down_ = true; }

  nats::ServerInfo info() const;  // INFO for remote clusters
  nats::RouteConnect connect(const nats::Url& dialed) const;

  // Handles gossip about a remote cluster. Dials the cluster if it is new and not excluded by
  // `reject_unknown`.
  void on_gossip(const nats::ServerInfo& info);

  // Returns INFO lines that announce the known clusters to a server in `cluster`, omitting that
  // server's own cluster.
  std::vector<std::string> gossip_for(std::string_view cluster) const;
  std::vector<std::string> gossip_for_route();
  std::string gossip_of(const std::string& cluster, const std::vector<std::string>& urls) const;

  bool is_name_taken(const std::string& server_name) const;

  // Sends a protocol line to a remote server. Thread-safe.
  void send_line(const RemoteServer& server, std::string line) const;

  // GatewaySender
  unsigned send(const GatewayMessage& outgoing) override;

 private:
  void send_urls();
  unsigned write(const GatewayMessage& outgoing,
                 const std::vector<GatewayInterest::Destination>& destinations);

  const ServerContext context_;
  const GatewayIdentity identity_;
  const GatewaySettings settings_;
  GatewayTable table_;
  KnownClusters known_;
  GatewayInterest interest_;
  Hooks hooks_;
  std::atomic<bool> is_shutting_down_{false};
  mutable std::mutex mutex_;
  GatewayTls tls_;                   // guarded by mutex_
  Address address_;                  // guarded by mutex_
  std::map<std::string, int> urls_;  // reference count by address; guarded by mutex_
};

}  // namespace broker
