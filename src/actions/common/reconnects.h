// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "clients/client_counts.h"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

// Checks that the clients that a run disconnects come back. They are recorded in the run's
// directory (expected_clients.h), so that a resumed run still expects them.
namespace actions {

// Fetches the clients of all responding servers except `node`. Returns nothing if one of them
// cannot list its clients.
std::optional<clients::ClientCounts> count_clients_elsewhere(const cluster::Poller& poller,
                                                             const std::string& node);

// Records the clients of a node, or of all nodes if it is empty, before they are disconnected. If
// the record cannot be written, fails and sets Context::changed_nothing.
base::Result<void> expect_reconnects(Context& context, const std::string& node);

// Records the clients of a node that are newer than `newest`, if `clients` has any, and updates it.
// Servers number their connections in ascending order.
base::Result<void> expect_new_clients(const Context& context,
                                      const std::string& node,
                                      const std::vector<nats::ConnInfo>& clients,
                                      std::uint64_t& newest);

// Keeps the record up to date while a node is stopped by lame duck mode: clients still come and go.
class DrainRecorder {
 public:
  DrainRecorder(Context& context, const plan::Node& node) : context_(context), node_(node) {}

  // Like confirm_stop() of server.h, and records the clients that the stop will disconnect.
  base::Result<void> confirm_stop();

  // Like wait_for_exit() of server.h, with the node's drain limit; records new clients meanwhile.
  base::Result<void> wait_for_exit(const base::ProcessId& id,
                                   const std::function<bool()>& should_give_up = nullptr);

  // After its exit, removes the clients that have finished or reconnected.
  void finish();

 private:
  // Reads the connections of a server that may exit at any time. Does nothing once it is empty: a
  // request that times out would delay its start.
  void poll();

  Context& context_;
  const plan::Node& node_;
  std::uint64_t newest_client_ = 0;
  bool has_clients_ = true;
  std::vector<nats::ConnInfo> closed_;
};

// Waits up to 30 seconds until the recorded clients have reconnected; adds a note to the step that
// names the missing ones. Fails if the servers reject their login. Waits once for each client.
base::Result<void> wait_for_reconnects(const Context& context);

// Makes a new run expect the clients that an earlier one still missed.
base::Result<void> inherit_expected_clients(const std::filesystem::path& previous_run,
                                            const std::filesystem::path& run_directory);

// Returns which recorded clients are still missing or unknown, with the remedy; empty if none is.
std::string describe_missing_clients(const plan::Plan& plan,
                                     const cluster::Poller& poller,
                                     const std::filesystem::path& run_directory);

}  // namespace actions
