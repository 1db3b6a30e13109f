// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/workload.h"

#include <string>

// The evictions that no timeout allows.
namespace controller {

// Returns whether the Pod would return with another version, and the StatefulSet does not accept that.
// Kubernetes cannot hold a Pod of an OnDelete StatefulSet on its version, so its eviction has to wait.
bool would_change_version(const Workload& workload, const platform::Pod& pod);

// Returns what the operator has to do before the Pod may be evicted, and why, or an empty string.
//
// An eviction waits if it would_change_version() and no run has prepared it. It also waits if the Pod's
// server has the only copy of messages that would not outlive the Pod: in memory, or in a store that is
// not on a volume. The StatefulSet can accept that loss, and a server that does not respond holds nothing.
std::string fetch_eviction_hold(const Workload& workload, const platform::Pod& pod);

}  // namespace controller
