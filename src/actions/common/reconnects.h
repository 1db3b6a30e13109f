// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "clients/expected_clients.h"

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

// Checks that the applications that a run disconnects come back. They are recorded in the run's
// directory (expected_clients.h), so that a resumed run still expects them.
namespace actions {

// Reads the record. It is empty before the first disconnect.
base::Result<clients::ExpectedClients> load_expected_clients(
    const std::filesystem::path& run_directory);

// Records the clients of a node before they are disconnected.
base::Result<void> expect_reconnects(const Context& context, const std::string& node);

// Records the clients `leaving` before they are disconnected.
base::Result<void> expect_reconnects(const Context& context,
                                     const std::vector<nats::ConnInfo>& leaving,
                                     const std::vector<nats::ConnInfo>& all,
                                     clients::ExpectedClients::Demand demand);

// Records that these clients have logged in again.
base::Result<void> confirm_reconnects(const Context& context,
                                      const std::vector<nats::ConnInfo>& clients);

// Records the clients of a node that are newer than `newest`, if `clients` has any, and updates it.
// Servers number their connections in ascending order.
base::Result<void> expect_new_clients(const Context& context,
                                      const std::string& node,
                                      const std::vector<nats::ConnInfo>& clients,
                                      std::uint64_t& newest);

// Fetches the connections that the responding servers have closed last.
std::vector<nats::ConnInfo> list_closed_clients(const cluster::Poller& poller);

// Keeps the record up to date while a node is stopped by lame duck mode: clients still come and go.
class DrainRecorder {
 public:
  DrainRecorder(Context& context, const plan::Node& node) : context_(context), node_(node) {}

  // Records the clients that the stop will disconnect, and waits until the server is dispensable.
  base::Result<void> confirm_stop();

  // Like wait_for_exit() of server.h, and records new clients meanwhile.
  base::Result<void> wait_for_exit(const base::ProcessId& id,
                                   base::nanoseconds limit,
                                   const std::function<bool()>& should_give_up = nullptr);

  // Returns the connections that the server has closed, as of the last poll of wait_for_exit().
  const std::vector<nats::ConnInfo>& closed() const { return closed_; }

  // Returns whether wait_for_exit() has seen the last client leave before the server closed any.
  bool have_all_left() const { return have_all_left_; }

  // After its exit, notes the clients that have finished or reconnected.
  void finish();

 private:
  // Reads the connections of a server that may exit at any time. Does nothing once it is empty.
  void poll();

  Context& context_;
  const plan::Node& node_;
  std::uint64_t newest_client_ = 0;
  bool has_clients_ = true;
  bool have_all_left_ = false;
  std::vector<nats::ConnInfo> closed_;
};

// Waits up to 30 seconds until the recorded applications have all their instances again, and adds a
// note to the step that names the others. Fails if the servers reject their login. Waits once for
// each disconnect.
base::Result<void> wait_for_reconnects(const Context& context);

// Fails if the restart of another server would cost further clients, unless that risk is accepted
// (ExpectedClients::reasons_to_pause()). Follows wait_for_reconnects(), and does not wait itself.
base::Result<void> refuse_if_clients_stay_away(const Context& context);

// For clients that have not returned: fails with canary::kLoginRejected if the new release is the cause.
base::Result<void> refuse_if_release_rejects_logins(const Context& context);

// Returns whether the operator has changed the users on purpose, or an auth callout service may have been reconnecting.
bool are_rejected_logins_explained(const Context& context);

// Returns whether the servers of a run with these findings may load another config than they had. Pure.
bool may_apply_config_edits(const playbook::Steps& steps, const findings::Findings& found);

// Makes a new run expect the applications that an earlier one still missed.
base::Result<void> inherit_expected_clients(const std::filesystem::path& previous_run,
                                            const std::filesystem::path& run_directory);

// Returns what has become of the recorded applications (ExpectedClients::findings()). It is a risk,
// too, if the record cannot be read or lacks the clients of a node.
findings::Findings find_missing_clients(const cluster::Poller& poller,
                                        const std::filesystem::path& run_directory);

// Counts the recorded applications, without a request to the servers.
clients::ExpectedClients::Count count_applications(const std::filesystem::path& run_directory);

}  // namespace actions
