// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "checks/check.h"
#include "findings/finding.h"

#include <string>

// Preflight checks for the hosts, the target release and the temporary node.
namespace checks {

extern const findings::Kind kDiskFull;

// Reports each host that cannot be inspected. All other checks skip such hosts.
findings::Findings check_host_access(const Input& input);

// Returns a host-unreachable finding for an operation that failed on the node's host.
findings::Finding host_unreachable(const std::string& node, const base::Error& error);

// Checks that each node's client and monitoring addresses belong to the same server process (invariant I2).
findings::Findings check_processes(const Input& input);

// Checks that each server will restart with its current config file and arguments.
findings::Findings check_commands(const Input& input);

// Checks that natsctl's directory for each node is writable and has room for the releases.
findings::Findings check_disk_space(const Input& input);
findings::Finding directory_not_writable(const plan::Node& node);

// Returns the finding for a port that natsctl cannot reach either directly or through ssh.
findings::Finding port_closed(const plan::Node& node, int port);

// Checks that the maintenance commands given by the user can be run on the hosts, and that the
// hosts can be rebooted.
findings::Findings check_maintenance(const Input& input);

// Returns an error finding if stopping all servers on this node's host would cause a loss of
// quorum.
findings::Findings check_quorum_without_host(const plan::Plan& plan,
                                             const plan::Node& node,
                                             const cluster::Snapshot& now);

// Refuses to change servers whose containers belong to an orchestrator such as Docker Swarm.
findings::Findings check_orchestrators(const Input& input);

// Runs the platform-specific checks on how each server is deployed (Executor::audit()).
findings::Findings check_platforms(const Input& input);

// Checks that the target release can be made available on each host ahead of the restart
// (Executor::audit_release()).
findings::Findings check_staging(const Input& input);

// Reports servers whose lame duck mode takes longer than the plan assumes.
findings::Findings check_drain_time(const Input& input);

// Checks that each server will be able to bind to its configured addresses after restarting.
findings::Findings check_new_addresses(const Input& input);

// Checks that the plan's release.binary can be executed and reports the version in release.version.
findings::Findings check_binary(const Input& input);

// Checks that the temporary node's config can be created, that its binary runs, and that its ports
// are free.
findings::Findings check_temp_node(const Input& input);

}  // namespace checks
