// SPDX-License-Identifier: Apache-2.0
#include "tests/system/e2e/procedures.h"

#include <future>

#include <doctest/doctest.h>

using e2e::Procedure;
using e2e::TrialCluster;
using e2e::TrialResult;

namespace {

// Runs all procedures concurrently on separate servers. The probe has the only traffic.
// `make bench SUITE=disruption` measures under real load, and compares the durations.
std::map<Procedure, TrialResult> run_all_procedures() {
  using enum Procedure;
  std::map<Procedure, TrialCluster> clusters;
  for (const auto procedure : {kill_and_restart, documented, documented_with_temp_node, natsctl}) {
    clusters.emplace(procedure,
                     e2e::Trial{.procedure = procedure,
                                .grace = "1s",
                                .stable_for = std::chrono::milliseconds(500),
                                .load = {.pairs = 30, .message_rate = 0, .requesters = 0},
                                .probe = true});
  }
  std::map<Procedure, std::future<TrialResult>> runs;
  for (auto& [procedure, cluster] : clusters)
    runs[procedure] = std::async(std::launch::async, &TrialCluster::run, &cluster);
  std::map<Procedure, TrialResult> results;
  for (auto& [procedure, run] : runs)
    results[procedure] = run.get();
  return results;
}

}  // namespace

TEST_SUITE("e2e: procedures") {
  TEST_CASE("slow: natsctl loses no more than manual procedures, and balances better") {
    auto manual = run_all_procedures();
    const auto natsctl = manual.extract(Procedure::natsctl).mapped();
    CHECK(natsctl.probe.handover.lost == 0);
    CHECK(natsctl.probe.unconfirmed() == 0);
    std::int64_t max_lost = 0;
    for (const auto& other : manual) {
      CAPTURE(other.first);
      max_lost = std::max(max_lost, other.second.probe.plain.lost);
      CHECK(natsctl.max_over_mean() <= other.second.max_over_mean());
    }
    CHECK(natsctl.probe.plain.lost <= max_lost);
  }
}
