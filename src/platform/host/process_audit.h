// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/host/host_response.h"
#include "platform/server_context.h"

#include <string>

// Checks that natsctl can restart a plain process: nothing else may supervise it, and the new
// process must get the same settings as the running one (I10). No I/O.
namespace platform {

extern const findings::Kind kProcessChanges;
extern const findings::Kind kSupervised;

// Returns the finding for a directory in the path of executor.dir that the server's user cannot
// access.
findings::Finding directory_inaccessible(const plan::Node& node,
                                         const ServerContext& running,
                                         const std::string& directory);

// Returns the finding for an executor.dir that is already in use by the server with `pid`.
// Directory names derive from server names, so without this check one server could overwrite
// another's binary.
findings::Finding directory_in_use(const plan::Node& node, const std::string& pid);

// Returns the finding for an executor.dir on a file system that is mounted with `noexec`.
findings::Finding directory_not_executable(const plan::Node& node, const std::string& mount);

// Reports any supervisor, systemd unit or shell loop that runs the server, unless the plan provides
// commands to control it. `parents` is the response to the `supervisor` verb of host_script.sh.
findings::Findings audit_supervisor(const HostResponse& parents, const plan::Node& node);

// Reports the attributes of `running` that could not be applied to a trial process. `trial` is the
// output of a start_script(). If the node has a start command, all findings are downgraded to
// notes, because the command may delegate to a more privileged supervisor.
findings::Findings audit_process(const HostResponse& trial,
                                 const plan::Node& node,
                                 const ServerContext& running);

}  // namespace platform
