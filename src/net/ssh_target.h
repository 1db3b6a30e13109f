// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <map>
#include <optional>
#include <string>

// Ties an ssh destination to one machine until natsctl exits (invariant I41). A name alone does not:
// the ssh config, DNS, a VPN or a jump host can all lead it elsewhere. Process-wide. Thread-safe.
namespace net {

// The options of ssh_config(5) that decide where a connection ends, such as {"HostName", "10.0.0.1"}.
// Options without a value are omitted. A ProxyCommand may contain a secret.
using SshSettings = std::map<std::string, std::string>;

// Asks `ssh -G` for the settings that apply to the host now. Connects to no host.
base::Result<SshSettings> read_ssh_settings(const plan::ExecutorSpec& spec);

struct Machine {
  std::string id;    // digest of the ssh host key and /etc/machine-id; survives a reboot
  std::string boot;  // differs even between clones, but changes with each boot
};

// Asks the host which machine it is.
base::Result<Machine> identify_machine(const plan::ExecutorSpec& spec);

struct SshTarget {
  SshSettings settings;
  Machine machine;  // its `id` is empty if the host has not responded
};

// From now on, each new connection to the host uses these settings, and fails with
// ErrorCode::refused before it runs a command or forwards data unless it has reached that machine.
void pin_ssh_target(const plan::ExecutorSpec& spec, SshTarget target);
std::optional<SshTarget> pinned_ssh_target(const plan::ExecutorSpec& spec);

// What a guarded command writes to stderr on any other machine. Its exit status is then that of a
// failed ssh.
inline constexpr const char* kOtherMachine = "natsctl reached another machine";

// Returns a command line that runs `line` only on the machine with that ID. No I/O.
std::string guard_command_line(const std::string& machine_id, const std::string& line);

}  // namespace net
