// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Command lines for the user's ssh client.
namespace net {

// Selects the ssh connection that a command uses. `shared` reuses one persistent connection per
// host, so that commands take milliseconds. `separate` opens a new connection that closes when the
// command exits. `probe` does the same, but waits for the host for one second instead of ten.
enum class Connection { shared, separate, probe };

// Returns the start of an ssh command line: the program and its options, to which the caller
// appends the host. The options make ssh fail instead of prompting.
// Source: ssh(1), ssh_config(5).
std::vector<std::string> ssh_command(const plan::ExecutorSpec& spec, Connection connection);

// Returns a new path for a socket, in a directory that only this user can open.
base::Result<plan::fs::path> private_socket();

}  // namespace net
