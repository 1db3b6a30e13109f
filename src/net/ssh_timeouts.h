// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"

#include <string>

// Remembers the ssh hosts that do not respond, so that only one connection attempt, and not every
// command, waits for the full timeout. This only ever shortens an attempt, and never replaces it.
// Process-wide. Thread-safe.
namespace net {

// Records the failure of an attempt that had the full timeout. `errors` is the stderr of ssh. Any
// response from the host, such as a refusal, counts as record_ssh_response().
void record_ssh_failure(const std::string& host, const std::string& errors);

void record_ssh_response(const std::string& host);

// Records how a command ended. count_ssh_reconnections() returns how often a host has completed a
// command after it had lost one, which is then worth repeating.
enum class SshSession { completed, lost };
void record_ssh_session(const std::string& host, SshSession session);
int count_ssh_reconnections();

// Tries briefly to connect to a host for which has_ssh_timed_out() holds, and returns the error if it
// still does not respond. Succeeds without I/O for any other host. Bypasses the shared connection,
// which hangs for a while after its host has died.
base::Result<void> probe_after_ssh_timeout(const plan::ExecutorSpec& spec);

// Returns whether such an attempt got no response within the last 20 s, and the host has not
// responded since. A host that is too slow for a short attempt thus gets a full one again.
bool has_ssh_timed_out(const std::string& host);

// Returns the time since the first of the host's consecutive timeouts, or zero unless
// has_ssh_timed_out().
base::nanoseconds ssh_outage_duration(const std::string& host);

}  // namespace net
