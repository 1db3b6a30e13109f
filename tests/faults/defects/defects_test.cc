// SPDX-License-Identifier: Apache-2.0

// Evidence that rehearsals with faults detect defects of natsctl: each planted defect
// (natsctl_with_defects.cc) violates the expected invariant.
#include "exec/process.h"
#include "tests/rehearsal/testbed.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

struct Defect {
  std::string name;
  std::string violated;
  // A run that detects it: the seed, and the number of the fault that is sufficient.
  std::string seed;
  std::string fault;
};

const std::vector<Defect> kDefects = {
    {"other-nodes-ignored", "VIOLATED I1:", "20", "1"},     // a server is killed
    {"healthz-trusted-alone", "VIOLATED I1:", "159", "1"},  // a route is cut
    {"timeout-ignored", "VIOLATED I1:", "4", "2"},          // the new release hangs
    {"activated-with-staging", "VIOLATED I6:", "20", "1"},  // a server is killed
    {"journal-not-synced", "VIOLATED I13:", "6", "1"},      // any
};

exec::CommandResult rehearse(const std::string& defect, const std::vector<std::string>& options) {
  rehearsal::TestbedOptions setup;
  setup.members = {"A", "B", "D"};
  setup.gate_timeout = "10s";
  const rehearsal::Testbed testbed(setup);
  testbed.up();
  std::vector<std::string> words = {PROGRAM_WITH_DEFECTS,
                                    "--state-dir",
                                    testbed.path("natsctl-state").string(),
                                    "rehearse",
                                    testbed.plan()};
  words.insert(words.end(), options.begin(), options.end());
  const auto result = exec::run_command({.argv = words,
                                         .timeout = std::chrono::minutes(20),
                                         .environment = {{"NATSCTL_DEFECT", defect}}});
  REQUIRE_MESSAGE(result, result.error().what);
  return *result;
}

}  // namespace

TEST_SUITE_BEGIN("faults: planted defects");

TEST_CASE("without a defect, no invariant is violated") {
  const auto output = rehearse("", {"--inject-faults", "--seed", "1", "--runs", "16"});
  CAPTURE(output.output);
  CHECK(output.status == 0);
}

TEST_CASE("each planted defect is detected") {
  for (const auto& defect : kDefects) {
    CAPTURE(defect.name);
    const auto output =
        rehearse(defect.name, {"--inject-faults=" + defect.fault, "--seed", defect.seed});
    CAPTURE(output.output);
    CHECK(output.status == 5);
    CHECK(output.output.find(defect.violated) != std::string::npos);
  }
}

TEST_SUITE_END();
