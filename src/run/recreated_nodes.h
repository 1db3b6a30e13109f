// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <set>
#include <string>

// Nodes that run the new release before their upgrade. The template of a StatefulSet contains the
// new image from the first node's upgrade on, so a Pod that is evicted is recreated with it.
namespace run {

// Returns the nodes that already run the new release as another server, installed by this run
// according to their executor. Excludes upgrades by an operator.
std::set<std::string> find_recreated_nodes(const Execution& run, const cluster::Snapshot& now);

// Marks the steps of such a node up to its start as done; the remaining steps and gates run as
// usual. Returns whether any changing step was skipped. Does nothing for other nodes.
base::Result<bool> skip_to_start(Execution& run, const std::string& node);

}  // namespace run
