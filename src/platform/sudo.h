// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"
#include "net/transport.h"

#include <functional>
#include <string>

// Root's rights on a host, through a sudo that may need a password.
//
// The password stays in the memory of this process. It reaches a host as the first line of a script's
// stdin, and sudo through a pipe (host/sudo.sh). It is in no file, command line or environment (I21).
// Only a host whose sudo asks for it gets it.
//
// Thread-safe.
namespace platform {

struct SudoPasswordSource {
  // Returns the password for the sudo of this host. Calls do not overlap. Empty: there is none.
  std::function<base::Result<std::string>(const std::string& host)> read = {};
  int attempts = 1;  // how often it is asked for one host while sudo calls the password wrong
};

// Applies to the whole process, and forgets all passwords.
void set_sudo_password_source(SudoPasswordSource source);

// Returns the password that the host's sudo has accepted; empty if it needs none, or if there is no
// source. The password of the previous host is tried first. After a final refusal, no further host is
// tried, since failed attempts may lock the account. The error is ErrorCode::refused then.
base::Result<std::string> sudo_password(net::Transport& transport);

// Runs the command as root. It must not have an input file.
base::Result<base::CommandResult> run_as_root(net::Transport& transport, base::Command command);

}  // namespace platform
