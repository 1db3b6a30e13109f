// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/transport.h"
#include "platform/fact_cache.h"
#include "platform/host/host_response.h"

namespace platform {

inline constexpr const char* kNobody = "65534:65534::0";  // an IDENTITY of privileges.sh
inline constexpr int kCommandNotFoundStatus = 127;  // shell exit status for "command not found"

// Runs a subcommand of host_script.sh, without the cache, and returns its exit status and output.
// Fails only if the script could not be started.
base::Result<base::CommandResult> run_host_command(net::Transport& transport,
                                                   const plan::ExecutorSpec& spec,
                                                   const std::vector<std::string>& arguments,
                                                   const base::Command& command_options);

// Runs several subcommands ("verbs") of host_script.sh in one round trip and returns a response for
// each. The subcommands share the same stdin. Within a FactCacheScope, responses to read-only
// subcommands are cached.
base::Result<std::vector<HostResponse>> send_verbs(net::Transport& transport,
                                                   const plan::ExecutorSpec& spec,
                                                   const std::vector<HostQuery>& verbs,
                                                   const base::Command& command_options);

// Runs a single subcommand of host_script.sh on the host described by `spec`.
base::Result<HostResponse> run_host_script(net::Transport& transport,
                                           const plan::ExecutorSpec& spec,
                                           const std::vector<std::string>& arguments,
                                           const base::Command& command_options = {});

// Converts a failed host script result into an error that includes a suggested remedy.
base::Error host_error(const std::string& host,
                       const plan::ExecutorSpec& spec,
                       const base::CommandResult& result);

}  // namespace platform
