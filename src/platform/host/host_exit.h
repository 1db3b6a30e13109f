// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/units.h"
#include "platform/exit_evidence.h"
#include "platform/host/host_response.h"

#include <optional>
#include <string>

// Reads the evidence of a server's exit from the responses of host_script.sh. No I/O.
namespace platform {

// Returns when the host, or the system container that acts as one, has booted. `uptime` is the
// response to the verb of that name.
base::WallTime read_boot_time(const HostResponse& uptime);

// Returns true if the process is known to have started before the last boot. Without a PID, the
// process is the one that natsctl has recorded last.
bool predates_boot(const HostResponse& uptime, const base::ProcessId& id);

// Finds a server's exit in the journal of its unit, in the format short-monotonic or short-unix.
// `started` is the server's start time on the clock of that format. Without a PID, finds the last
// exit. Returns nullopt if the journal does not go back to this server.
std::optional<ExitEvidence> read_unit_journal(const std::string& journal,
                                              int pid,
                                              base::nanoseconds started);

// Converts the start time of a process to the clock of the format short-monotonic.
base::nanoseconds ticks_to_duration(std::uint64_t ticks);

}  // namespace platform
