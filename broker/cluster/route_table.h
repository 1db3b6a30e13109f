// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "broker/cluster/route_pool.h"
#include "broker/dispatch/connection_handle.h"
#include "nats/server_info.h"
#include "nats/url.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The connected servers of this cluster and their connections: one per server, or a pool
// (route_pool.h).
//
// Two servers that list each other as routes dial each other simultaneously. Each keeps the
// connection that it registered first for a slot and closes the other. If the two sides keep
// different connections, both close, and the jitter of the reconnect delay (route_connector.h)
// breaks the tie. In a pool, the server with the lower ID fills the slots in ascending order and
// the other in descending order, which makes such collisions rare. Source: nats-server
// server/route.go (addRoute); wire reference: registration.
//
// Thread-safe.
namespace broker {

// One connection to a server.
struct Peer {
  nats::ServerInfo info = {};  // its first INFO
  std::shared_ptr<ConnectionHandle> to = {};
  std::string ip = {};       // remote address of the connection
  bool dialed_here = false;  // this server dialed this connection
  bool did_solicit = false;  // this server dialed any connection to that server
  bool lame_duck = false;
  bool has_pool = false;  // false: a single connection is used
  PoolSlot slot = {};
  // Configured routes that lead to this server; dialed again after a disconnect.
  std::vector<nats::Url> configured = {};
};

class RouteTable {
 public:
  explicit RouteTable(std::string own_id = {}) : own_id_(std::move(own_id)) {}

  enum class Outcome {
    first,       // first connection to its server
    additional,  // additional connection to a registered server
    already_connected,
  };

  // Registers a connection, and assigns `peer.slot` if this server dialed it. Even if the result is
  // `already_connected`, the URLs in `peer.configured` are recorded for the remote server.
  Outcome add(Peer& peer, int pool_size);

  struct RemovedPeer {
    Peer peer;
    bool server_left = false;  // no pooled connection to the server is left
  };

  // Removes a connection and returns its peer. Returns nullopt if it was never registered.
  std::optional<RemovedPeer> remove(const ConnectionHandle& connection);

  // Returns the pool slots without a connection. Empty if the server has no pool or is not
  // connected.
  std::vector<PoolSlot> missing(std::string_view server_id, const RoutePool& pool) const;

  // Records that `account` uses a dedicated route to `server_id`.
  void remove_from_pool(std::string_view server_id, const std::string& account);
  std::vector<std::string> dedicated_accounts(std::string_view server_id) const;

  // Moves `account` from its dedicated routes back to the pooled routes, for all servers.
  void return_to_pool(const std::string& account);

  bool has(std::string_view server_id) const;
  std::optional<Peer> find(const ConnectionHandle& connection) const;
  std::vector<Peer> all() const;  // one entry per server, in order of registration
  std::vector<Peer> connections() const;
  std::size_t size() const;  // number of servers
  std::size_t connection_count() const;
  bool has_accepted_connection(std::string_view server_id) const;  // dialed by the peer

  // Marks the peer as being in lame duck mode, which excludes its addresses from INFO. Returns
  // false if the peer was already marked.
  bool mark_lame_duck(const ConnectionHandle& connection);

  bool ever_had_peer() const;

 private:
  std::optional<int> free_index(std::string_view server_id, int pool_size) const;
  bool is_taken(const std::string& server_id, const PoolSlot& slot) const;
  bool has_pooled_connection(std::string_view server_id) const;
  Peer with_server_state(const Peer& peer) const;

  // State of a server, kept while there is a connection to it.
  struct Server {
    std::vector<nats::Url> configured = {};
    std::vector<std::string> dedicated_accounts = {};
    int dialed_connections = 0;
  };

  const std::string own_id_;
  mutable std::mutex mutex_;
  std::vector<Peer> peers_;  // guarded by mutex_; one entry per connection
  std::map<std::string, Server, std::less<>> servers_;  // guarded by mutex_; by id
  bool had_peer_ = false;                               // guarded by mutex_
};

}  // namespace broker
