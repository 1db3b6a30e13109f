// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "playbook/playbook.h"
#include "rehearsal/cluster_snapshot.h"
#include "upgrade/release_path.h"

namespace rehearsal {

// Runs the preflight checks that need no access to the cluster on a snapshot. The last finding is a
// note that names the checks that were not performed.
findings::Findings check_snapshot(const plan::Plan& plan,
                                  const ClusterSnapshot& snapshot,
                                  const playbook::Playbook& playbook);

// Returns the path that an upgrade of the recorded cluster would take.
upgrade::ReleasePath path_of_snapshot(const plan::Plan& plan,
                                      const ClusterSnapshot& snapshot,
                                      const playbook::Playbook& playbook);

}  // namespace rehearsal
