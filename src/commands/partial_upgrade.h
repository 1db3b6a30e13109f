// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/review.h"

#include <string>
#include <vector>

// --only, which limits a run to some members. An upgrade then ends with mixed versions. No I/O.
namespace commands {

extern const findings::Kind kPartialUpgrade;

// Sets Plan::only. Each of `names` is a server, or a cluster as "WEST" or "WEST/*".
base::Result<void> select_members(plan::Plan& plan, const std::vector<std::string>& names);

// Returns the members that the review's upgrade leaves on another version.
std::vector<std::string> servers_left_behind(const Review& review);

// "C stays on 2.14.4". Requires such a server.
std::string describe_servers_left_behind(const Review& review);

// Returns the errors of an upgrade that cannot be limited to the selected servers, or else a note on
// what mixed versions mean. Returns nothing if no server is left behind.
findings::Findings check_partial_upgrade(const Review& review);

}  // namespace commands
