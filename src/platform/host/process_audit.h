// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/host/host_response.h"
#include "platform/server_context.h"

#include <string>

// Checks that natsctl can restart a process: nothing else supervises it, and the next process gets the
// settings of the running one (I10). Pure.
namespace platform {

extern const findings::Kind kProcessChanges;
extern const findings::Kind kSupervised;

// Returns the finding for a directory on the way to executor.dir that the server's user cannot enter.
findings::Finding directory_inaccessible(const plan::Node& node,
                                         const ServerContext& running,
                                         const std::string& directory);

// Returns the finding for an executor.dir that the server with this PID uses. Its name is chosen by a
// server, which could otherwise put its binary in the place of another one's.
findings::Finding directory_in_use(const plan::Node& node, const std::string& pid);

// Returns the finding for an executor.dir on a file system that is mounted with `noexec`.
findings::Finding directory_not_executable(const plan::Node& node, const std::string& mount);

// Reports a supervisor, a systemd unit or a shell loop that runs the server, unless the node has the
// commands to control it. `parents` is the response to the verb `supervisor` of host_script.sh.
findings::Findings audit_supervisor(const HostResponse& parents, const plan::Node& node);

// Reports the parts of `running` that a trial process could not get. `trial` is the output of a
// script of server_context.h. If the node has a start command, all findings are notes, because the
// command may delegate to a supervisor with more permissions.
findings::Findings audit_process(const HostResponse& trial,
                                 const plan::Node& node,
                                 const ServerContext& running);

}  // namespace platform
