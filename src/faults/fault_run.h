// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "faults/fault.h"
#include "faults/sandbox.h"
#include "verify/invariants.h"

#include <stop_token>
#include <string>
#include <vector>

namespace faults {

struct FaultRunResult {
  std::vector<verify::Violation> violations;
  std::vector<verify::Disturbance> disturbances;
  // What the reader should know: exit codes of natsctl, faults that could not be injected.
  std::vector<std::string> notes;
  bool canceled = false;  // by `stop`, or by the error in the last note
};

// Upgrades the sandbox cluster with real natsctl processes while the faults are injected, and
// verifies the invariants. If natsctl stops, the causes are repaired and the run is resumed, as an
// operator would do it. Blocks; `stop` ends it early.
FaultRunResult run_with_faults(Sandbox& sandbox,
                               const std::vector<Fault>& faults,
                               const std::stop_token& stop);

// Copies the journals and logs of a run to another directory, for analysis.
void keep_evidence(const Sandbox& sandbox, const fs::path& directory);

}  // namespace faults
