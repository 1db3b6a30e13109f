// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/release_path.h"
#include "findings/finding.h"
#include "playbook/playbook.h"
#include "rehearsal/cluster_snapshot.h"

namespace rehearsal {

// Runs preflight checks against a snapshot, skipping those that need cluster access. The last
// finding is a note that the checks were incomplete.
findings::Findings check_snapshot(const plan::Plan& plan,
                                  const ClusterSnapshot& snapshot,
                                  const playbook::Playbook& playbook);

// Reports what NodeSnapshot::next_config would do to the recorded clients. If the snapshot
// does not list its clients, any change to authentication or permissions is a risk.
findings::Findings check_recorded_clients(const plan::Plan& plan, const ClusterSnapshot& snapshot);

// Estimates the outages of the recorded cluster. A snapshot does not say which client libraries are
// connected, so a live review may find more short ones.
plan::ShortOutages find_short_outages(const plan::Plan& plan,
                                      const ClusterSnapshot& snapshot,
                                      const playbook::Playbook& playbook);

// Returns the upgrade path for the cluster recorded in `snapshot`.
commands::ReleasePath path_of_snapshot(const plan::Plan& plan,
                                       const ClusterSnapshot& snapshot,
                                       const playbook::Playbook& playbook);

}  // namespace rehearsal
