// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "actions/client_counts.h"

#include <filesystem>
#include <optional>
#include <string>

// Checks that the clients of a stopped server have reconnected.
namespace actions {

// Fetches the clients of all responding servers except `node`. Returns nothing if one of them
// cannot list its clients.
std::optional<ClientCounts> count_clients_elsewhere(const monitor::Poller& poller,
                                                    const std::string& node);

// Returns nothing if a responding server cannot list its clients.
std::optional<Clients> list_clients_by_server(const monitor::Poller& poller,
                                              const std::string& node);

// Waits up to 30 seconds until all of these clients have reconnected; adds a note to the step that
// names the missing ones. Fails if the servers reject their login.
base::Result<void> wait_for_reconnects(const Context& context,
                                       const std::string& node,
                                       const std::optional<Clients>& before);

// Returns a suffix for the result of a run that names the clients that wait_for_reconnects() missed.
std::string describe_missing_clients(const std::filesystem::path& run_directory);

// Fails while a client is absent for which wait_for_reconnects() has failed in this run.
base::Result<void> check_rejected_clients_returned(const Context& context);

}  // namespace actions
