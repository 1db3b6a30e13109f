// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"
#include "net/transport.h"

#include <functional>
#include <string>

// Runs commands as root through sudo, supplying a password if required.
//
// The password is held only in memory. It is sent as the first line of a script's stdin and piped
// to sudo (host/sudo.sh), so it never appears in a file, command line or environment (invariant I21). It is
// sent only to hosts on which sudo prompts for it.
//
// Thread-safe.
namespace platform {

struct SudoPasswordSource {
  // Returns the sudo password for `host`. Never called concurrently. Unset if no password is
  // available.
  std::function<base::Result<std::string>(const std::string& host)> read = {};
  int attempts = 1;  // maximum number of password prompts per host
};

// Sets the process-wide password source and clears all cached passwords.
void set_sudo_password_source(SudoPasswordSource source);

// Returns a password that sudo accepts on the host, first trying the one that worked on the
// previous host. Returns an empty string if no password is needed or no password source is set.
// Once authentication has failed permanently on one host, further calls return ErrorCode::refused,
// to avoid locking the account.
base::Result<std::string> sudo_password(net::Transport& transport);

// Runs `command` as root. Command::input_file must be empty.
base::Result<base::CommandResult> run_as_root(net::Transport& transport, base::Command command);

}  // namespace platform
