// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "clients/pacing.h"

#include <optional>
#include <string>
#include <vector>

// Moves the clients of a server to other servers, using system requests available since 2.10:
// $SYS.REQ.SERVER.<id>.LDM sends a lame duck notification to one client, KICK closes one client.
// Client libraries then reconnect to another server, immediately or after two seconds.
// Source: nats-server server/events.go; observed on 2.10.27 and 2.15.1; 2.9.10 supports neither.
namespace actions {

// Fetches the clients of a node that may be closed. Excludes natsctl's handover clients, which move
// by themselves, leaf nodes, and connections without a login.
base::Result<std::vector<nats::ConnInfo>> clients_to_move(const cluster::Poller& poller,
                                                          const std::string& node);

// Fetches the connections of all servers that respond, except those of `skipped_node`. A server
// with very many subscriptions omits the subjects.
base::Result<clients::Connections> list_connections(const cluster::Poller& poller,
                                                    cluster::Poller::Subjects subjects,
                                                    const std::string& skipped_node = {});

// A server in lame duck mode still executes system requests, but sends no responses.
// Source: nats-server server/events.go, sendLDMShutdownEvent; observed on 2.10.27 and 2.15.1.
enum class ServerMode { normal, lame_duck };

// Disconnects the clients of a node one after the other, each in a pause of its traffic.
// ErrorCode::not_found: the server's release does not support it.
base::Result<void> disconnect(const Context& context,
                              const std::string& node,
                              const std::vector<nats::ConnInfo>& clients,
                              ServerMode mode = ServerMode::normal);

// Disconnects clients in batches, paced by their logins. The first batch has one client. The size
// doubles while all clients are back quickly and the servers are not busy, and halves otherwise.
class BatchMover {
 public:
  explicit BatchMover(const Context& context, ServerMode mode = ServerMode::normal)
      : context_(context), mode_(mode) {}

  // Returns the next batch: at most `limit` of the `candidates`, in their order. `all` has the
  // current connections with their subjects.
  std::vector<nats::ConnInfo> choose(const std::vector<nats::ConnInfo>& candidates,
                                     const clients::Connections& all,
                                     int limit) const;

  // Disconnects the batch. Waits until its clients have logged in again, or until none has for five
  // seconds. Errors: those of disconnect().
  base::Result<clients::Arrivals> move(const std::string& node,
                                       const std::vector<nats::ConnInfo>& batch,
                                       const clients::Connections& all);

 private:
  const Context& context_;
  const ServerMode mode_;
  int size_ = 1;
};

// The result of draining a node.
struct DrainResult {
  int clients = 0;
  int batches = 0;
  std::string incomplete_reason = {};  // why clients remain; empty if none do
  // Clients try the same server first and then another one, so they move best in lame duck mode.
  bool needs_closed_port = false;
  // Why the server must keep running: its clients could not log in elsewhere.
  std::optional<base::Error> obstacle = {};

  std::string text() const;  // "60 clients drained in 4 batches"
};

// What a drain does when a client does not arrive at another server.
enum class IfNotMoved {
  stop,   // lame duck mode follows
  retry,  // until three batches in a row have moved no client
};

// Sends a lame duck notification to all clients of the node and waits while some of them leave, at
// most for the grace period. Then moves the others in batches. Blocks for at most the drain's
// duration. natsctl's own connections move first.
//
// An auth callout service without an instance elsewhere moves even before the notification. If it
// does not arrive at another server, that is an obstacle, unless the risk is accepted. The other
// clients then move while it still answers.
DrainResult drain_server(const Context& context, const plan::Node& node, IfNotMoved if_not_moved);

// Returns whether the node is a Pod that advertises no other server. Its Service would send a client to any Pod, including
// this one, until the Pod is deleted. So its clients move in lame duck mode, and are not rebalanced.
bool is_behind_service(const Context& context, const plan::Node& node);

// Prepares a node for lame duck mode, and moves natsctl's own connection to another server. With an
// adaptive drain and access to the system account, it also moves the clients as long as each of them
// arrives at another server. Adds notes on what was done and what remains for lame duck mode. Returns
// DrainResult::needs_closed_port, or fails with DrainResult::obstacle.
//
// Any other server that advertises none is left to lame duck mode. Its clients probably come through
// a load balancer, which sends them back until lame duck mode makes its health check fail.
base::Result<bool> drain_before_lame_duck(const Context& context, const plan::Node& node);

// Moves the remaining clients as long as each of them arrives at another server. Adds the same notes.
void drain_in_lame_duck_mode(const Context& context, const plan::Node& node);

}  // namespace actions
