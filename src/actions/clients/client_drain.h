// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/clients/rate_mover.h"
#include "clients/pacing.h"

#include <optional>
#include <string>
#include <vector>

// Moves the clients of a server to other servers, by notifying and disconnecting them one by one.
// Client libraries then reconnect to another server, immediately or after two seconds.
namespace actions {

// Fetches the clients that may be disconnected when the node is drained. Excludes leaf nodes,
// connections that have not tried to authenticate, and any natsctl connections that switch servers
// automatically.
base::Result<std::vector<nats::ConnInfo>> clients_to_move(
    const cluster::Poller& poller,
    const std::string& node,
    cluster::Counters counters = cluster::Counters::recent);

// Fetches the connections of all responding servers except `skipped_node`. Subjects are omitted for
// servers with a very large number of subscriptions.
base::Result<clients::Connections> list_connections(
    const cluster::Poller& poller,
    cluster::Poller::Subjects subjects,
    const std::string& skipped_node = {},
    cluster::Counters counters = cluster::Counters::recent);

// Whether the server being drained is in lame duck mode. In that mode, it still executes system
// requests but sends no responses.
// Source: nats-server server/events.go, sendLDMShutdownEvent; observed on 2.10.27 and 2.15.1.
enum class ServerMode { normal, lame_duck };

// Disconnects `clients` from a node one at a time, timing each disconnect for a gap in that
// client's traffic. Returns ErrorCode::not_found if the server version cannot disconnect individual
// clients.
base::Result<void> disconnect(const Context& context,
                              const std::string& node,
                              const std::vector<nats::ConnInfo>& clients,
                              ServerMode mode = ServerMode::normal);

// Disconnects clients in batches, paced by how fast they reconnect. The first batch has one client.
// The batch size doubles while all clients reconnect quickly and the servers are not busy, and
// halves otherwise.
//
// In a large cluster, each batch costs a list of all connections. The first one therefore has 0.2%
// of the clients, each further one is eight times as large, and RateMover spreads it over time.
class BatchMover {
 public:
  explicit BatchMover(const Context& context, ServerMode mode = ServerMode::normal);

  // Returns when playbook::move_budget() is used up. A move by rate stops at that time.
  base::Time deadline() const { return deadline_; }

  bool moves_by_rate() const { return rate_mover_.has_value(); }

  // Skips the small batches in a large cluster, for clients that are known to reconnect.
  void skip_slow_start();

  // Selects the next batch of clients to disconnect: at most `limit` of the `candidates`, in order.
  // `all` must contain the current connections and their subscriptions.
  std::vector<nats::ConnInfo> choose(const std::vector<nats::ConnInfo>& candidates,
                                     const clients::Connections& all,
                                     int limit) const;

  // Disconnects the batch, then waits until all its clients have reconnected or five seconds pass
  // without a reconnect. Returns the same errors as disconnect().
  base::Result<clients::Arrivals> move(const std::string& node,
                                       const std::vector<nats::ConnInfo>& batch,
                                       const clients::Connections& all);

  // Like move(), for a server that keeps running. Records that every client of the batch has to
  // reconnect (reconnects.h), and then whether they have. Fails after deadline().
  base::Result<clients::Arrivals> move_and_record(const std::string& node,
                                                  const std::vector<nats::ConnInfo>& batch,
                                                  const clients::Connections& all);

 private:
  bool follows_each_client(const std::vector<nats::ConnInfo>& batch) const;
  // `is_slow` is set if a server or an authentication was slow.
  base::Result<clients::Arrivals> wait_for_each(const std::string& node,
                                                const std::vector<nats::ConnInfo>& batch,
                                                const clients::Connections& all,
                                                bool& is_slow) const;

  const Context& context_;
  const ServerMode mode_;
  const int total_clients_;
  const base::Time deadline_;
  std::optional<RateMover> rate_mover_;
  int size_;
};

// The result of draining a node.
struct DrainResult {
  int clients = 0;
  int batches = 0;
  int newcomers = 0;  // clients that connected during the drain and are still connected
  std::string incomplete_reason = {};  // why clients remain; empty if none do
  // True if clients retry the same server before trying another. They are best moved in lame duck
  // mode, when the client port is closed.
  bool needs_closed_port = false;
  // Set if the server must not be stopped because its clients would be unable to authenticate on
  // other servers.
  std::optional<Failure> obstacle = {};

  std::string text() const;  // "60 clients drained in 4 batches"
};

// What a drain does when a client does not reconnect to another server.
enum class IfNotMoved {
  stop,   // leave the remaining clients to lame duck mode
  retry,  // keep trying until three consecutive batches move no client
};

// Drains a node. Sends a lame duck notification to all its clients, waits up to the grace period
// while they leave on their own, then moves the rest in batches. Blocks for at most
// playbook::move_budget(). natsctl's own connections move first.
//
// Where lame duck mode follows and does as well (playbook::choose_drain_method()), only the busiest
// clients are moved.
//
// An auth callout service with no instance on another server is moved before the notification. If
// the service does not reconnect elsewhere, DrainResult::obstacle is set. If the operator has
// accepted that risk, the other clients are moved instead, while the service can still authenticate
// them.
DrainResult drain_server(const Context& context, const plan::Node& node, IfNotMoved if_not_moved);

// Returns whether the node is a Pod whose server advertises no other servers to clients. Until such
// a Pod is deleted, the Kubernetes Service may route a disconnected client straight back to the
// same Pod. natsctl therefore moves these clients only during lame duck mode, and does not
// rebalance them.
bool is_behind_service(const Context& context, const plan::Node& node);

// Sends the notification of drain_before_lame_duck() in advance, so that the clients' time to react
// passes during other work. Does nothing if the drain would first have to select or move a client.
// Errors are left to the drain.
void notify_before_drain(const Context& context, const plan::Node& node);

// Prepares a node for lame duck mode, and moves natsctl's own connection to another server. If the
// drain policy is adaptive, the system account is available and the server runs 2.10 or later, also
// moves clients, stopping as soon as one fails to reconnect elsewhere. Records the outcome in the
// step's notes.
//
// A server that advertises no other servers is not drained here. Its clients probably connect
// through a load balancer, which keeps routing them back until the server enters lame duck mode and
// fails its health check.
DrainResult drain_before_lame_duck(const Context& context, const plan::Node& node);

// Moves the remaining clients off a server that is in lame duck mode. Gives up if any client
// fails to reconnect elsewhere. Adds the outcome to the step's notes.
void drain_in_lame_duck_mode(const Context& context, const plan::Node& node);

}  // namespace actions
