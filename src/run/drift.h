// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "run/run_state.h"

#include <optional>
#include <set>
#include <string>

// Drift detection: compares the cluster with the journal. Pure.
namespace run {

// Returns why a node differs from the journal: it responds as another server or as part of another
// cluster, or runs a release that this run did not install. Nothing: no drift. Nodes that do not
// respond are ignored; the gates check their health.
//
//   node                               expected release
//   unchanged                          the previous one
//   upgraded                           the new one
//   in progress, or being rolled back  either
//   recreated by its platform          the new one, before its upgrade (recreated_nodes())
std::optional<std::string> find_drift(const plan::Plan& plan,
                                      const RunState& state,
                                      const cluster::Snapshot& now,
                                      const std::set<std::string>& recreated_nodes = {});

}  // namespace run
