// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/command.h"
#include "faults/fault_run.h"
#include "output/reports.h"
#include "upgrade/session.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

// `natsctl rehearse --inject-faults`: upgrades sandbox clusters while faults occur (src/faults),
// and verifies the invariants of each run (src/verify).
namespace cli {

struct FaultOptions {
  std::string numbers;     // "1,3": injects only these faults of the seed; empty: all
  std::uint64_t seed = 0;  // of the first run; each further run uses the next one. 0: random
  int runs = 1;
  std::uint64_t max_sandboxes = 1;  // that fit on this host at the same time
};

struct FaultResults {
  int exit_code = run::kInternalError;
  std::vector<output::ExtraCheck> seeds = {};  // one for each finished run, by seed
};

// A sandbox cluster that runs the old release.
struct StartedSandbox {
  plan::Plan plan;          // the upgrade
  run::fs::path directory;  // contains all of its files
  // Ends the JetStream clients and adds what was lost to the result. Owns the sandbox: its
  // destruction stops the servers and removes the directory.
  std::function<void(faults::FaultRunResult&)> verify_data;
};

// Starts another sandbox cluster; nothing after an error, which it has printed. Thread-safe.
using StartSandbox = std::function<std::optional<StartedSandbox>()>;

// Runs on as many sandbox clusters as the options say, several at a time. If invariants are
// violated, looks for fewer faults with the same result.
//
// `playbook_name`: as on the command line; empty: that of the plan.
FaultResults rehearse_faults(const Globals& globals,
                             const FaultOptions& options,
                             const std::string& playbook_name,
                             const playbook::Playbook& playbook,
                             const StartSandbox& start);

}  // namespace cli
