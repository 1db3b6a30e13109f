// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "base/result.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <string>

// The machine under a server: commands on it, its reboot, and the retirement of the server from it.
// None of these functions waits for a lost connection; they return ErrorCode::timeout then. Thread-safe.
namespace platform {

// Returns why the operator's commands cannot run on the node's host; empty if they can. Pure.
std::string why_no_commands(const plan::Node& node);

// Runs a shell command on the node's host, as root if the node has sudo, and returns its last lines. It
// goes on if natsctl dies, and the next one waits for it.
base::Result<base::CommandResult> run_on_machine(const plan::Node& node,
                                                 const std::string& command,
                                                 base::nanoseconds timeout);

// Returns the version of the program that the node's unit runs next; empty if it has no such unit.
base::Result<std::string> installed_version(const plan::Node& node);

struct Boot {
  std::string id;             // changes with each boot
  bool is_requested = false;  // the distribution asks for a reboot
};

base::Result<Boot> read_boot(const plan::Node& node);

extern const findings::Kind kCannotReboot;

// Reports what a reboot of the node's host would break. `store`: its JetStream directory, if any. Read-only.
base::Result<findings::Findings> audit_reboot(const plan::Node& node, const plan::fs::path& store);

// Returns why natsctl cannot keep the node's server from starting again; empty if it can. Pure.
std::string why_no_retirement(const plan::Node& node);

// Keeps the node's unit from starting its server again, also at boot. Does not stop it. Idempotent, and
// does nothing for a plain process.
base::Result<void> retire_unit(const plan::Node& node);
base::Result<void> reinstate_unit(const plan::Node& node);

// The drop-in with which it does that.
inline constexpr const char* kRetiredDropIn = "90-natsctl-retired.conf";

}  // namespace platform
