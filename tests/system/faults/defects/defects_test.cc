// SPDX-License-Identifier: Apache-2.0

// Evidence that upgrades with faults reveal defects of natsctl: each planted defect
// (natsctl_with_defects.cc) violates the expected invariant.
#include "base/text.h"
#include "plan/plan_reader.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"
#include "tests/system/faults/inject/fault.h"
#include "tests/system/faults/inject/seeds.h"
#include "tests/system/faults/verify/invariants.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

// Each defect is detected by one of the seeds from 1 to this.
constexpr std::uint64_t kSeeds = 500;

struct Defect {
  std::string name;
  int violated;  // number of the invariant
  // The fault that reveals it, and part of the ID of the step at whose start it must occur.
  std::string fault;
  std::string step = {};
  bool needs_jetstream = false;
};

const std::vector<Defect> kDefects = {
    {"other-nodes-ignored", 1, "server-killed", "move-clients"},
    {"mesh-gate-omitted", 1, "route-cut", "move-clients"},
    {"healthz-trusted-alone", 1, "route-cut", "move-clients"},
    {"timeout-ignored", 1, "server-killed", "move-clients"},
    {"activated-with-staging", 6, "server-killed", "A/"},
    {"journal-not-synced", 13, "server-slow"},
    {"temp-node-with-jetstream", 4, "server-slow", "", true},
    {"stream-quorum-ignored", 3, "server-killed", "move-clients", true},
};

// With JetStream there are five servers: the meta group survives the loss of two, but a stream with
// four replicas does not.
std::unique_ptr<e2e::Testbed> start_cluster(bool with_jetstream) {
  e2e::TestbedOptions setup;
  setup.members = {"A", "B", "D"};
  setup.gate_timeout = "10s";
  if (with_jetstream) {
    setup.members.insert(setup.members.end(), {"E", "F"});
    setup.from = support::Release::real("2.10");
    setup.to = support::Release::real("newest");
    setup.jetstream = true;
  }
  auto testbed = std::make_unique<e2e::Testbed>(setup);
  testbed->up();
  if (!with_jetstream) return testbed;
  testbed->accept({"series-skipped"});
  e2e::JetStreamClient client(base::split(testbed->urls(), ','));
  for (const auto& name : setup.members)
    client.make_stream("STREAM_" + name, 4);
  return testbed;
}

bool reveals(const faults::Fault& fault, const Defect& defect) {
  // The cut is between the node and the next one, neither of which may be the one that stops.
  const std::map<std::string, std::string> third = {{"A", "D/"}, {"B", "A/"}, {"D", "B/"}};
  if (defect.fault == "route-cut" && fault.kind == defect.fault &&
      !fault.step.starts_with(third.at(fault.node)))
    return false;
  return fault.kind == defect.fault &&
         (defect.step.empty() || (fault.event == run::StepStarted::kName &&
                                  fault.step.find(defect.step) != std::string::npos));
}

// Returns the first seed with that fault, instead of running all seeds before it.
std::uint64_t revealing_seed(const e2e::Testbed& testbed, const Defect& defect) {
  base::Problems problems;
  const auto plan = plan::read_plan(testbed.plan(), problems);
  const auto preview = base::Json::parse(
      testbed.natsctl({"--output", "json", "upgrade", "--dry-run", testbed.plan()}).text);
  REQUIRE((plan && preview));
  const auto steps = playbook::steps_from_json(*preview);
  REQUIRE(steps);
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const auto faults = faults::draw_faults(seed, *plan, *steps);
    if (faults.empty() || !reveals(faults.front(), defect)) continue;
    MESSAGE(defect.name, ": seed ", seed);
    return seed;
  }
  FAIL("no seed has the fault");
  return {};
}

faults::SeedOptions options_for(const e2e::Testbed& testbed) {
  return {.natsctl = support::in_build("tests/system/faults/natsctl_with_defects"),
          .plan = testbed.plan(),
          .evidence = testbed.path("evidence")};
}

std::vector<faults::SeedResult> results_of(const faults::SeedOptions& options) {
  const auto results = faults::run_seeds(options);
  REQUIRE_MESSAGE(results, (results ? "" : results.error().what));
  REQUIRE(results->size() == options.runs);
  return *results;
}

}  // namespace

TEST_SUITE_BEGIN("faults: planted defects");

TEST_CASE("without a defect, no invariant is violated") {
  const auto testbed = start_cluster(false);
  auto options = options_for(*testbed);
  options.runs = 16;
  for (const auto& result : results_of(options))
    CHECK_MESSAGE(result.violations.empty(), result.report);
}

TEST_CASE("each planted defect is detected") {
  for (const auto& defect : kDefects) {
    SUBCASE(defect.name.c_str()) {
      const auto testbed = start_cluster(defect.needs_jetstream);
      auto options = options_for(*testbed);
      options.first_seed = revealing_seed(*testbed, defect);
      options.numbers = {1};
      const support::ScopedVariable planted("NATSCTL_DEFECT", defect.name);
      const auto result = results_of(options).front();
      CAPTURE(result.report);
      CHECK_FALSE(findings::with_id(result.violations, verify::id_of(defect.violated)).empty());
    }
  }
}

TEST_SUITE_END();
