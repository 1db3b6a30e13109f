// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "findings/finding.h"

#include <cstdint>
#include <filesystem>
#include <functional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

// Upgrades sandbox copies of a cluster while faults occur, and verifies the invariants of each run.
namespace faults {

using FaultNumbers = std::set<std::size_t>;  // positions in the faults of a seed; the first is 1

struct SeedResult {
  std::uint64_t seed = 0;
  findings::Findings violations;
  std::string report;  // several lines: the faults, what happened, and how to repeat a violation
};

struct SeedOptions {
  std::filesystem::path natsctl;   // the program under test
  std::filesystem::path plan;      // of a running cluster, which is only read
  std::filesystem::path evidence;  // receives the journals and logs of runs with violations
  std::uint64_t first_seed = 1;
  std::uint64_t runs = 1;     // each with the next seed
  FaultNumbers numbers = {};  // the faults that are injected; empty: all
  std::stop_token stop = {};
  // Called when a seed has finished, by one thread at a time.
  std::function<void(const SeedResult&)> on_result = [](const SeedResult&) {};
};

// Runs several seeds at a time, and returns their results in the order of completion. After a
// violation it looks for fewer faults with the same result. Fails if a sandbox cannot be started,
// or if `stop` is requested.
base::Result<std::vector<SeedResult>> run_seeds(const SeedOptions& options);

}  // namespace faults
