// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

// What follows from a plan for its temporary node. Pure.
namespace plan {

inline constexpr const char* kTempNodeName = "temp";                   // by default
inline constexpr const char* kTemporaryPodDirectory = "/etc/natsctl";  // likewise

// Gives the temporary node a name, an executor and addresses next to the member that it copies: a process
// on its host, or a Pod in its namespace. Keeps `use` and what else the plan has set. Returns false and
// changes nothing if that member is a container or has no route address.
bool place_temp_node(Plan& plan);

// Returns whether natsctl sees a member only while the temporary node runs. That member has no monitoring
// port, and the plan has no login of the system account.
bool is_watched_through_temp_node(const Plan& plan);

// Returns the spec of a plain process on the host that `spec` reaches over ssh, or else on this host.
ExecutorSpec process_on_host_of(const ExecutorSpec& spec);

}  // namespace plan
