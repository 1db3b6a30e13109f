// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <string>
#include <string_view>
#include <vector>

// Command lines for the user's ssh client.
namespace net {

// Selects the ssh connection that a command uses. `shared` reuses one persistent connection per
// host within this process, so that commands take milliseconds. The others open a new connection that
// closes when the command exits. Only `tunnel` forwards anything, and `probe` waits for the host for
// one second instead of ten.
enum class Connection { shared, tunnel, probe };

// Returns the ssh command that runs `line`, a simple shell command, on the host. `options` precede
// natsctl's own, and the first value of an option wins. ssh fails instead of prompting, and keeps to
// a pinned target (ssh_target.h).
// Source: ssh(1), ssh_config(5); OpenSSH 7.6 and later.
std::vector<std::string> ssh_command(const plan::ExecutorSpec& spec,
                                     Connection connection,
                                     const std::string& line,
                                     const std::vector<std::string>& options = {});

// Returns a new path whose name begins with `kind`, in a directory that only this user can open.
base::Result<plan::fs::path> private_file(std::string_view kind);

}  // namespace net
