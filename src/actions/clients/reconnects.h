// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "clients/expected_clients.h"

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

// Verifies that applications reconnect after natsctl disconnects them. The list of expected clients
// (expected_clients.h) is stored in the run directory, so it is still available when a run is
// resumed.
namespace actions {

// The risk of a config that rejects previously connected clients, as an --accept entry.
inline constexpr const char* kLockoutRisk = "disruptive-config-change:authorization";

// Loads the list of clients that the run has disconnected and expects to reconnect. The list is
// empty before the first disconnect.
base::Result<clients::ExpectedClients> load_expected_clients(
    const std::filesystem::path& run_directory);

// Adds all clients of `node` to the list of clients that are expected to reconnect. Call it before
// disconnecting them.
base::Result<void> expect_reconnects(const Context& context, const std::string& node);

// The same for the clients in `leaving`, every one of which has to reconnect.
base::Result<void> expect_reconnects(const Context& context,
                                     const std::vector<nats::ConnInfo>& leaving,
                                     const std::vector<nats::ConnInfo>& all);

// Records that `clients` have reconnected and authenticated.
base::Result<void> confirm_reconnects(const Context& context,
                                      const std::vector<nats::ConnInfo>& clients);

// Adds the node's newly connected clients to the list of clients that are expected to reconnect.
// `newest` is the highest connection ID seen so far and is updated; servers assign IDs in ascending
// order, so a higher ID means a new client.
base::Result<void> expect_new_clients(const Context& context,
                                      const std::string& node,
                                      const std::vector<nats::ConnInfo>& clients,
                                      std::uint64_t& newest);

// Fetches the most recently closed connections from all responding servers.
std::vector<nats::ConnInfo> list_closed_clients(const cluster::Poller& poller);

// Tracks which clients are expected to reconnect while a node shuts down in lame duck mode, since
// clients keep connecting and disconnecting on their own.
class DrainRecorder {
 public:
  DrainRecorder(Context& context, const plan::Node& node) : context_(context), node_(node) {}

  // Records the clients that the shutdown will disconnect, and waits until the server is safe to
  // stop. `wait` replaces RunServices::wait_until_safe_to_stop(), and must call it.
  StepResult confirm_stop(const std::function<StepResult()>& wait = nullptr);

  // Waits up to `limit` for the server process to exit, and records any new clients in the
  // meantime. Returns the same errors as wait_for_exit() in server.h.
  base::Result<void> wait_for_exit(const base::ProcessId& id,
                                   base::nanoseconds limit,
                                   const std::function<bool()>& should_give_up = nullptr);

  // Returns the connections that the server has closed, as of the last poll of wait_for_exit().
  const std::vector<nats::ConnInfo>& closed() const { return closed_; }

  // Returns how many clients the server had in the last poll that listed them, without leaf nodes.
  std::optional<std::size_t> remaining() const { return remaining_; }

  // Records which clients closed their own connection or have already reconnected. Call it after
  // the server has exited.
  void finish();

 private:
  // Polls the server's connections, tolerating its exit at any time.
  void poll();

  // In a large cluster, the list is needed only if the server has accepted a connection since the
  // last call, or is almost empty.
  bool needs_client_list();

  Context& context_;
  const plan::Node& node_;
  std::uint64_t newest_client_ = 0;
  std::optional<std::int64_t> accepted_connections_;
  std::optional<std::size_t> remaining_;
  std::vector<nats::ConnInfo> closed_;
};

// Waits up to 30 seconds for all instances of the disconnected applications to reconnect. Missing
// instances are only listed in a note, unless the servers reject their credentials, which is an
// error. A repeated call does not wait again unless more clients were disconnected.
base::Result<void> wait_for_reconnects(const Context& context);

// Fails if some clients have not reconnected and restarting another server would leave even more
// disconnected, unless the operator has accepted that risk. Does not wait, so call
// wait_for_reconnects() first.
StepResult refuse_if_clients_missing(const Context& context);

// Fails with Evidence::inconclusive if clients are missing because the new version rejects their
// credentials.
StepResult refuse_if_release_rejects_clients(const Context& context);

// Returns whether authentication failures are expected, because the operator changed users on
// purpose or an auth callout service may have been reconnecting.
bool are_auth_failures_expected(const Context& context);

// Returns whether a run with these steps and findings may cause servers to load a changed config.
bool may_apply_config_edits(const playbook::Steps& steps, const findings::Findings& found);

// Copies the list of applications that had not reconnected by the end of `previous_run` to a new
// run, which then keeps checking for them.
base::Result<void> inherit_expected_clients(const std::filesystem::path& previous_run,
                                            const std::filesystem::path& run_directory);

// Returns findings about applications that the run disconnected and that have not reconnected. Also
// reports a risk if the saved client list is unreadable or incomplete.
findings::Findings find_missing_clients(const cluster::Poller& poller,
                                        const std::filesystem::path& run_directory);

// Counts the applications that the run has disconnected, using only the list saved in
// `run_directory`.
clients::ExpectedClients::Count count_applications(const std::filesystem::path& run_directory);

}  // namespace actions
