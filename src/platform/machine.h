// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Operations on a server's host: running maintenance commands, rebooting, and retiring the server.
// If the connection is lost, these functions return ErrorCode::timeout without retrying.
// Thread-safe.
namespace platform {

// Returns the reason why custom commands cannot run on the node's host, or an empty string if they
// can. No I/O.
std::string find_command_blocker(const plan::Node& node);

// Returns the plan's own commands that start, stop and install the node's server. Each may be empty.
std::vector<std::string> custom_commands(const plan::Node& node);

// Runs a shell command on the node's host (as root if the node uses sudo) and returns the tail of
// the output. If natsctl dies, the command keeps running, and the next call to this function waits
// for that command to finish.
base::Result<base::CommandResult> run_on_machine(const plan::Node& node,
                                                 const std::string& command,
                                                 base::nanoseconds timeout);

// Returns the version that the node's systemd unit would start next, or an empty string if the node
// has no unit.
base::Result<std::string> installed_version(const plan::Node& node);

enum class RebootNeed { required, not_required, unknown };

struct Boot {
  std::string id;  // changes with each boot
  RebootNeed need = RebootNeed::unknown;
  std::string why_unknown = {};  // "needs-restarting is not installed"
};

base::Result<Boot> read_boot(const plan::Node& node);

extern const findings::Kind kCannotReboot;

// Checks whether the node's host can be rebooted safely, and returns a finding for each problem.
// `store` is the JetStream storage directory, if any. Read-only.
base::Result<findings::Findings> audit_reboot(const plan::Node& node, const plan::fs::path& store);

// Returns the reason why natsctl cannot stop the node's server permanently, or an empty string if
// it can. No I/O.
std::string find_retirement_blocker(const plan::Node& node);

// Prevents the node's systemd unit from starting again, including at boot. Does not stop a running
// server, and does nothing if the node has no unit. Idempotent.
base::Result<void> retire_unit(const plan::Node& node);
base::Result<void> reinstate_unit(const plan::Node& node);

// The name of the systemd drop-in that retire_unit() writes.
inline constexpr const char* kRetiredDropIn = "90-natsctl-retired.conf";

}  // namespace platform
