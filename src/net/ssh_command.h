// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Command lines for the user's ssh client.
namespace net {

// `shared`: one persistent connection per host, so that commands take milliseconds. `separate`: a
// separate connection that is closed with the command.
enum class Connection { shared, separate };

// Returns {"ssh", "-T", "-o", …}, up to but not including the host. Non-interactive: fails instead
// of prompting.
// Source: ssh(1), ssh_config(5).
std::vector<std::string> ssh_command(const plan::ExecutorSpec& spec, Connection connection);

// Returns a new path for a socket, in a directory that only this user can open.
base::Result<plan::fs::path> private_socket();

}  // namespace net
