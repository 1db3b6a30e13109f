// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>

namespace controller {

// Asks the Pod's server whether it has the only copy of messages that would not outlive the Pod: in
// memory, or in a store that is not on a volume. No timeout allows such an eviction.
//
// Returns what the operator has to do first, and why. Returns an empty string if nothing would be
// lost, if the StatefulSet accepts the loss, or if the server does not respond.
std::string fetch_eviction_hold(const platform::StatefulSet& set, const platform::Pod& pod);

}  // namespace controller
