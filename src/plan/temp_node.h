// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

// Derives the temporary node's settings from a plan. No I/O.
namespace plan {

inline constexpr const char* kTempNodeName = "temp";                   // default name
inline constexpr const char* kTemporaryPodDirectory = "/etc/natsctl";  // default directory

// Assigns the temporary node a name, executor and addresses based on its `copy_from` server: either
// a process on the same host or a Pod in the same namespace. Values set in the plan are kept.
// Returns false and changes nothing if that server is a container or has no route address.
bool place_temp_node(Plan& plan);

// Returns whether monitoring depends on the temporary node, because some server has no monitoring
// port and the plan has no system account credentials.
bool is_watched_through_temp_node(const Plan& plan);

// Returns an executor spec for a plain process on the same host as `spec`, whether local or reached
// over ssh.
ExecutorSpec process_on_host_of(const ExecutorSpec& spec);

}  // namespace plan
