// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"
#include "platform/host/host_response.h"
#include "platform/server_context.h"

#include <string>

// Checks that natsctl can restart a server process directly: the process must have no supervisor,
// and its settings must be preserved across the restart (invariant I10). No I/O.
namespace platform {

extern const findings::Kind kProcessChanges;
extern const findings::Kind kSupervised;

// Returns the finding to report when the server's user cannot access `directory`, a component of
// the node's executor.dir path.
findings::Finding directory_inaccessible(const plan::Node& node,
                                         const ServerContext& running,
                                         const std::string& directory);

// Returns the finding to report when another server, process `pid`, is already using the node's
// executor.dir. Servers that share this directory could overwrite each other's binaries.
findings::Finding directory_in_use(const plan::Node& node, const std::string& pid);

// Returns the finding for an executor.dir on a file system that is mounted with `noexec`.
findings::Finding directory_not_executable(const plan::Node& node, const std::string& mount);

// Returns a finding if a supervisor, systemd unit or shell loop runs the server and the plan
// provides no commands to control it. `parents` is the output of the `supervisor` subcommand of
// host_script.sh.
findings::Findings audit_supervisor(const HostResponse& parents, const plan::Node& node);

// Returns a finding if one of the PID files of a server that natsctl starts itself is not `own_file`,
// which the server writes at each start.
findings::Findings audit_pid_files(const std::vector<std::string>& files,
                                   const plan::fs::path& own_file,
                                   const plan::Node& node);

// Returns a finding for each process attribute of the running server, such as a resource limit,
// that a restart would lose. `trial` is the output from testing the start script (start_script())
// on a dummy process. If the node has a custom start command, all findings are downgraded to notes,
// because that command may delegate to a more privileged supervisor.
findings::Findings audit_process(const HostResponse& trial,
                                 const plan::Node& node,
                                 const ServerContext& running);

}  // namespace platform
