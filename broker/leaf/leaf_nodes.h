// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/leaf/leaf_connector.h"
#include "broker/leaf/leaf_context.h"
#include "broker/net/listener.h"

#include <memory>
#include <string>
#include <vector>

// Leaf node connections: the listener for leaf nodes, and the connections to remote hubs.
//
//   LeafNodes leafs(workers, clients, identity, settings);
//   leafs.on_connected(...); leafs.set_tls(...);
//   TRY(leafs.listen());      // before the workers start
//   leafs.start();            // starts dialing
//   ...
//   leafs.stop();             // before Workers::stop()
//
// Threads: listen(), start() and the destructor run on the server's thread while the workers are
// stopped; start() may also run while they are active. Everything else is thread-safe.
namespace broker {

class LeafNodes {
 public:
  LeafNodes(Workers& workers, Clients& clients, LeafIdentity identity, LeafSettings settings);
  ~LeafNodes();

  using StateListener = std::function<void(const SessionState&)>;

  // These register callbacks for when a connection is bound to its account and when a bound
  // connection closes. Callbacks run on the connection's worker. Register them before listen().
  void on_connected(StateListener listener) { connected_.push_back(std::move(listener)); }

  void on_closed(StateListener listener) { closed_.push_back(std::move(listener)); }

  base::Result<void> listen();
  void start();
  void stop();

  // Takes over a WebSocket connection whose peer is a leaf node. Must be called on the worker's
  // thread.
  void accept(Worker& worker, PendingConnection link);

  // Sets the TLS contexts of new connections. Existing connections keep theirs.
  void set_tls(LeafTls tls) { context_.set_tls(std::move(tls)); }

  void reload(LeafSettings settings);

  // Sets the cluster name and the leaf node listeners of the other servers.
  void set_cluster(std::string name, LeafAddresses others) {
    context_.set_cluster(std::move(name), std::move(others));
  }

  // Returns this server's leaf node listener; empty if it is not advertised.
  std::vector<std::string> own_urls() const { return context_.own_urls(); }

  int port() const { return port_; }  // 0: no listener

  std::size_t size() const { return context_.table().size(); }

  std::shared_ptr<const LeafSettings> settings() const { return context_.settings(); }

 private:
  void on_ended(const ClosedHubConnection& end);
  void make_remotes();

  LeafContext context_;
  Worker& control_worker_;                               // runs the listener and the connectors
  std::vector<std::unique_ptr<LeafConnector>> remotes_;  // control_worker_ thread only
  std::unique_ptr<Listener> listener_;                   // control_worker_ thread only
  std::vector<StateListener> connected_;
  std::vector<StateListener> closed_;
  int port_ = 0;
};

}  // namespace broker
