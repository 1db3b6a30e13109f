// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <string>
#include <vector>

// Moves the clients of a server to other servers, using system requests available since 2.10:
// $SYS.REQ.SERVER.<id>.LDM sends a lame duck notification to one client, KICK closes one client.
// Client libraries then reconnect to another server, immediately or after two seconds.
// Source: nats-server server/events.go; observed on 2.10.27 and 2.15.1; 2.9.10 supports neither.
namespace actions {

// Fetches the clients of a node that may be closed. Excludes natsctl's handover clients, which move
// by themselves, and leaf nodes, which are servers and not subject to this drain.
base::Result<std::vector<nats::ConnInfo>> clients_to_move(const cluster::Poller& poller,
                                                          const std::string& node);

// Disconnects the clients of a node one after the other.
// ErrorCode::not_found: the server's release does not support it.
base::Result<void> disconnect(const Context& context,
                              const std::string& node,
                              const std::vector<nats::ConnInfo>& clients);

// Closes up to `count` clients and waits until the other servers have accepted them, or until the
// missing ones have shown no activity for three seconds. Returns the backpressure observed
// (pacing.h). ErrorCode::not_found: the server's release does not support it.
struct Batch {
  int closed = 0;
  int accepted = 0;  // accepted by other servers
  bool has_backpressure = false;
  int next = 1;  // max size of the next batch
};

base::Result<Batch> close_batch(const Context& context,
                                const std::string& node,
                                const std::vector<nats::ConnInfo>& clients,
                                int count);

// The result of draining a node.
struct DrainResult {
  int clients = 0;
  int batches = 0;
  std::string incomplete_reason = {};  // why clients remain; empty if none do
  bool know_only_this_server =
      false;  // the remaining clients reconnect to this server whenever they are closed

  std::string text() const;  // "60 clients drained in 4 batches"
};

// Sends a lame duck notification to all clients of the node and waits while some of them leave, at
// most for the grace period. Then closes the others in batches that adapt to the backpressure of
// the other servers. Blocks for at most the drain's duration. natsctl's own connections move first.
// Stops and returns the reason if the state of the clients cannot be determined.
DrainResult drain_server(const Context& context, const plan::Node& node);

// Prepares a node for lame duck mode: moves natsctl's own connection to another server and, with an
// adaptive drain and a user of the system account, drains the clients as drain_server() does. Adds
// notes on what was done and what remains for lame duck mode.
DrainResult drain_before_lame_duck(const Context& context, const plan::Node& node);

}  // namespace actions
