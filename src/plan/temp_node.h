// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"

// Derives the temporary node's settings from a plan. No I/O.
namespace plan {

inline constexpr const char* kTempNodeName = "temp";                   // default name
inline constexpr const char* kTemporaryPodDirectory = "/etc/natsctl";  // default directory
// Offset from a member's ports at which the search for the temporary node's ports starts.
inline constexpr int kTempPortOffset = 100;
// Difference between nats-server's default monitoring and client ports (8222, 4222).
inline constexpr int kMonitorPortOffset = 4000;

std::string temp_pod_name(const std::string& stateful_set);  // the default

// Assigns the temporary node a name, executor and addresses so that it runs alongside its
// `copy_from` server, either as a process on the same host or as a Pod in the same namespace. A
// name or monitoring address set in the plan is kept. Returns false and changes nothing if the
// `copy_from` server is a container or has no route address.
bool place_temp_node(Plan& plan);

// Makes the temporary node copy a remaining member instead of `leaving`. It keeps a place that the
// plan sets, unless it is a Pod or its host leaves too. Returns whether it has moved.
bool detach_temp_node(Plan& plan, const Node& leaving);

// Returns whether natsctl must monitor the cluster through the temporary node. This is the case if
// a server has no monitoring port and the plan has no system account credentials.
bool is_watched_through_temp_node(const Plan& plan);

// Returns an executor spec for a process that natsctl starts directly, on the local or remote host
// that `spec` describes.
ExecutorSpec process_on_host_of(const ExecutorSpec& spec);

}  // namespace plan
