// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/leaf/leaf_table.h"
#include "broker/leaf/settings.h"
#include "broker/sessions/clients.h"
#include "broker/sessions/close_reason.h"
#include "broker/sessions/session_state.h"
#include "nats/server_info.h"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// State shared by all leaf node connections of a server.
namespace broker {

// This server's INFO fields. Populated from the server options.
struct LeafIdentity {
  std::string server_id = {};
  std::string server_name = {};
  std::string version = {};
  // The host advertised for the leaf node listener. If the listener is bound to all interfaces,
  // this is one of the machine's addresses.
  // Source: nats-server server/leafnode.go (setLeafNodeInfoHostPortAndIP)
  std::string host = {};
};

// Target of an outbound connection.
struct HubTarget {
  std::size_t remote = 0;  // index in LeafSettings::remotes
  LeafRemoteSettings settings = {};
  nats::Url url = {};
  std::string tls_name = {};  // expected host name in the hub's certificate
  // Credentials of a configured URL, used for addresses learned from the hub.
  std::string user = {};
  std::string password = {};
};

// Returns the name of the local account that this hub connection is bound to.
inline std::string own_account(const HubTarget& dialed) {
  return dialed.settings.account.empty() ? nats::kGlobalAccount : dialed.settings.account;
}

// Identifies a closed hub connection and any extra delay before reconnecting.
struct ClosedHubConnection {
  std::size_t remote = 0;
  base::nanoseconds delay{0};  // added to the reconnect delay
};

// Leaf node listeners of other servers in the cluster, "host:port".
struct LeafAddresses {
  std::vector<std::string> urls = {};
  std::vector<std::string> websocket_urls = {};

  bool operator==(const LeafAddresses&) const = default;
};

// TLS contexts of leaf node connections; null: no TLS.
struct LeafTls {
  std::shared_ptr<const TlsContext> listener = {};
  std::vector<std::shared_ptr<const TlsContext>> remotes = {};  // one per remote, never null
};

// State shared by all leaf node connections. Thread-safe after set_hooks().
class LeafContext {
 public:
  LeafContext(Workers& workers, Clients& clients, LeafIdentity identity, LeafSettings settings);

  // Callbacks for leaf node events. They must be set before the first connection and may run on any
  // worker thread.
  struct Hooks {
    std::function<void(const ClosedHubConnection&)> ended;
    // Called when the hub sends the addresses of the servers in its cluster.
    std::function<void(std::size_t remote, const std::vector<std::string>& urls)> discovered;
    // Called when a connection is bound to its account, and when a bound connection closes,
    // respectively.
    std::function<void(const SessionState&)> connected;
    std::function<void(const SessionState&)> closed;
  };

  void set_hooks(Hooks hooks) { hooks_ = std::move(hooks); }

  const Hooks& hooks() const { return hooks_; }

  Workers& workers() { return workers_; }

  Clients& clients() { return clients_; }

  Dispatcher& dispatcher() { return clients_.dispatcher(); }

  const LeafIdentity& identity() const { return identity_; }

  std::shared_ptr<const LeafSettings> settings() const;
  void set_settings(LeafSettings settings);

  std::shared_ptr<const LeafTls> tls() const;
  void set_tls(LeafTls tls);

  // Returns the authenticator for inbound leaf nodes: the users of the leafnodes block or, if there
  // are none, the client authentication rules for this connection type.
  std::shared_ptr<const Authenticator> authenticator(ConnectionType connection_type) const;

  void set_port(int port);  // port that the listener is bound to

  // INFO for inbound leaf nodes, without connection-specific fields.
  nats::ServerInfo info() const;

  // Sets the cluster name and the leaf node listeners of the other servers. If the listeners
  // changed, sends an updated INFO to every leaf node.
  void set_cluster(std::string name, LeafAddresses others);
  std::string cluster() const;
  // This server's listener; empty if it is not advertised.
  std::vector<std::string> own_urls() const;

  LeafTable& table() { return table_; }

  const LeafTable& table() const { return table_; }

  // Returns the loop detection subject of an account, which is unique to this server.
  std::string loop_subject(const Account& account);

  void close(const LeafPeer& peer, CloseReason reason, std::string_view err);

 private:
  nats::HostPort own_address(const LeafSettings& settings, int port) const;

  Workers& workers_;
  Clients& clients_;
  const LeafIdentity identity_;
  LeafTable table_;
  Hooks hooks_;
  mutable std::mutex mutex_;
  std::shared_ptr<const LeafSettings> settings_;                       // guarded by mutex_
  std::shared_ptr<const Authenticator> own_authenticator_;             // guarded by mutex_
  mutable std::shared_ptr<const Authenticator> client_authenticator_;  // guarded by mutex_
  mutable std::map<ConnectionType, std::shared_ptr<const Authenticator>>
      leaf_authenticators_;             // guarded by mutex_; derived from client_authenticator_
  std::shared_ptr<const LeafTls> tls_;  // guarded by mutex_
  int port_ = 0;                        // guarded by mutex_
  std::string cluster_;                 // guarded by mutex_
  LeafAddresses others_;                // guarded by mutex_
  std::map<const Account*, std::string> loop_subjects_;  // guarded by mutex_
};

}  // namespace broker
