// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/diagnosis.h"
#include "commands/session.h"
#include "run/leases.h"

#include <vector>

namespace commands {

// Returns the keys that the JSON of `status` and `check` share, and from which the row of a fleet
// is made (fleet.h). No I/O.
base::Json cluster_summary_json(const Session& session,
                                const cluster::Snapshot& now,
                                const std::vector<cluster::Diagnosis>& problems,
                                const run::Leases::Status& unfinished);

}  // namespace commands
