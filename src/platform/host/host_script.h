// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace platform {

// Returns host_script.sh, the shell script that performs HostExecutor's operations on a host.
const char* host_script();

// Returns root.sh, the only script that runs as root. The host script contains it.
const char* root_script();

// Returns sudo.sh, the shell functions that run a command with sudo.
const char* sudo_script();

}  // namespace platform
