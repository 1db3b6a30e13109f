// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "net/transport.h"

#include <functional>
#include <string>

// Provides the password with which the host script runs sudo.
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

// Returns whether natsctl's user is root on the host, and so needs no sudo.
base::Result<bool> is_root_login(net::Transport& transport);

}  // namespace platform
