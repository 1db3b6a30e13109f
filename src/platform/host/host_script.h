// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace platform {

// Returns host_script.sh, the shell script that performs HostExecutor's operations on a host.
const char* host_script();

// Returns launch.sh, the shell functions that start a new server process with the previous
// process's settings, such as its user and resource limits.
const char* launch_script();

// Returns sudo.sh, the shell functions that run a command as root.
const char* sudo_script();

// Returns record.sh, the shell script that reads and writes the run record on a server's host.
const char* record_script();

}  // namespace platform
