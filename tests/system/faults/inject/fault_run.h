// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/system/faults/inject/fault.h"
#include "tests/system/faults/inject/sandbox.h"
#include "tests/system/faults/verify/invariants.h"

#include <stop_token>
#include <string>
#include <vector>

namespace faults {

struct FaultRunResult {
  findings::Findings violations;
  std::vector<verify::Disturbance> disturbances;
  // What the reader should know: exit codes of natsctl, faults that could not be injected.
  std::vector<std::string> notes;
  // The paths of the streams and consumers that natsctl had scaled, from each time on.
  std::map<base::WallTime, std::set<std::string>> scaled;
};

// Upgrades the sandbox cluster with real natsctl processes while the faults are injected, and
// verifies the invariants. If natsctl stops, the causes are repaired and the command that it
// printed is executed, as an operator would do it. Blocks. Fails if the run cannot be prepared, or if `stop` is requested.
base::Result<FaultRunResult> run_with_faults(Sandbox& sandbox,
                                             const std::vector<Fault>& faults,
                                             const std::stop_token& stop);

// Copies the journals and logs of a run to another directory, for analysis.
void keep_evidence(const Sandbox& sandbox, const fs::path& directory);

}  // namespace faults
