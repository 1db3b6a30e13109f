// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "clients/expected_clients.h"

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

// Verifies that the applications disconnected by a run reconnect. The list of expected clients
// (expected_clients.h) is stored in the run directory, so it is still available when a run is
// resumed.
namespace actions {

// Loads the run's expected clients. The list is empty before the first disconnect.
base::Result<clients::ExpectedClients> load_expected_clients(
    const std::filesystem::path& run_directory);

// Records the clients of a node before they are disconnected.
base::Result<void> expect_reconnects(const Context& context, const std::string& node);

// Records the clients in `leaving` before they are disconnected.
base::Result<void> expect_reconnects(const Context& context,
                                     const std::vector<nats::ConnInfo>& leaving,
                                     const std::vector<nats::ConnInfo>& all,
                                     clients::ExpectedClients::Demand demand);

// Records that `clients` have reconnected and authenticated.
base::Result<void> confirm_reconnects(const Context& context,
                                      const std::vector<nats::ConnInfo>& clients);

// If `clients` contains a connection ID above `newest`, records the node's new clients and updates
// `newest`. Servers assign connection IDs in ascending order.
base::Result<void> expect_new_clients(const Context& context,
                                      const std::string& node,
                                      const std::vector<nats::ConnInfo>& clients,
                                      std::uint64_t& newest);

// Fetches the most recently closed connections from all responding servers.
std::vector<nats::ConnInfo> list_closed_clients(const cluster::Poller& poller);

// Keeps the expected clients up to date while a node shuts down in lame duck mode, since clients
// still come and go.
class DrainRecorder {
 public:
  DrainRecorder(Context& context, const plan::Node& node) : context_(context), node_(node) {}

  // Records the clients that the shutdown will disconnect, and waits until the server is safe to
  // stop.
  base::Result<void> confirm_stop();

  // Like wait_for_exit() in server.h, but also records new clients while waiting.
  base::Result<void> wait_for_exit(const base::ProcessId& id,
                                   base::nanoseconds limit,
                                   const std::function<bool()>& should_give_up = nullptr);

  // Returns the connections that the server has closed, as of the last poll of wait_for_exit().
  const std::vector<nats::ConnInfo>& closed() const { return closed_; }

  // Returns whether wait_for_exit() has seen the last client leave before the server closed any.
  bool have_all_left() const { return have_all_left_; }

  // Records which clients have finished or reconnected. Call it after the server has exited.
  void finish();

 private:
  // Polls the server's connections, tolerating its exit at any time. Does nothing once all clients
  // have left.
  void poll();

  Context& context_;
  const plan::Node& node_;
  std::uint64_t newest_client_ = 0;
  bool has_clients_ = true;
  bool have_all_left_ = false;
  std::vector<nats::ConnInfo> closed_;
};

// Waits up to 30 seconds for all instances of the expected applications to reconnect, and adds a
// note that lists the missing ones. Fails if the servers reject their credentials. Waits only once
// per disconnect.
base::Result<void> wait_for_reconnects(const Context& context);

// Fails if restarting another server would lose more clients, unless that risk is accepted
// (ExpectedClients::reasons_to_pause()). Does not wait, so call wait_for_reconnects() first.
base::Result<void> refuse_if_clients_missing(const Context& context);

// Fails with canary::kLoginRejected if clients are missing because the new version rejects their
// credentials.
base::Result<void> refuse_if_release_rejects_clients(const Context& context);

// Returns whether authentication failures are expected, because the operator changed users on
// purpose or an auth callout service may have been reconnecting.
bool are_auth_failures_expected(const Context& context);

// Returns whether a run with these steps and findings may cause servers to load a changed config.
bool may_apply_config_edits(const playbook::Steps& steps, const findings::Findings& found);

// Carries the applications that were still missing after `previous_run` over to a new run.
base::Result<void> inherit_expected_clients(const std::filesystem::path& previous_run,
                                            const std::filesystem::path& run_directory);

// Returns findings about expected applications that have not reconnected
// (ExpectedClients::findings()). Also reports a risk if the list cannot be read or is missing a
// node's clients.
findings::Findings find_missing_clients(const cluster::Poller& poller,
                                        const std::filesystem::path& run_directory);

// Counts the expected applications without contacting the servers.
clients::ExpectedClients::Count count_applications(const std::filesystem::path& run_directory);

}  // namespace actions
