// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/transport.h"
#include "platform/host/host_response.h"
#include "platform/one_look.h"

namespace platform {

inline constexpr int kCommandNotFoundStatus = 127;  // exit status of a shell: command not found

// Runs verbs of host_script.sh in one command, and returns a response for each. Within a OneLook, a read-only
// verb is sent only once. The stdin of the command belongs to the verb that reads it.
base::Result<std::vector<HostResponse>> send_verbs(net::Transport& transport,
                                                   const plan::ExecutorSpec& spec,
                                                   const std::vector<Question>& verbs,
                                                   const base::Command& command_options);

// Runs a command of the script on the host of `spec` with arguments and stdin.
base::Result<HostResponse> run_host_script(net::Transport& transport,
                                           const plan::ExecutorSpec& spec,
                                           const std::vector<std::string>& arguments,
                                           const base::Command& command_options = {});

// Explains a failure of the script on the host and suggests a remedy. Pure.
base::Error host_error(const std::string& host,
                       const plan::ExecutorSpec& spec,
                       const base::CommandResult& result);

}  // namespace platform
