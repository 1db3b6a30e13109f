// SPDX-License-Identifier: Apache-2.0

// Evidence that rehearsals with faults detect defects of natsctl: each planted defect
// (natsctl_with_defects.cc) violates the expected invariant.
#include "base/process.h"
#include "base/text.h"
#include "faults/fault.h"
#include "plan/plan_reader.h"
#include "tests/e2e/jetstream_client.h"
#include "tests/e2e/testbed.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace {

// Each defect is detected by one of the seeds from 1 to this.
constexpr std::uint64_t kSeeds = 500;

struct Defect {
  std::string name;
  std::string violated;
  // The fault that reveals it, and part of the ID of the step at whose start it must occur.
  std::string fault;
  std::string step = {};
  bool needs_jetstream = false;
};

const std::vector<Defect> kDefects = {
    {"other-nodes-ignored", "VIOLATED I1:", "server-killed", "lame-duck"},
    {"mesh-gate-omitted", "VIOLATED I1:", "route-cut", "lame-duck"},
    {"healthz-trusted-alone", "VIOLATED I1:", "route-cut", "lame-duck"},
    {"timeout-ignored", "VIOLATED I1:", "server-killed", "lame-duck"},
    {"activated-with-staging", "VIOLATED I6:", "server-killed", "A/"},
    {"journal-not-synced", "VIOLATED I13:", "server-slow"},
    {"temp-node-with-jetstream", "VIOLATED I4:", "server-slow", "", true},
    {"stream-quorum-ignored", "VIOLATED I3:", "server-killed", "lame-duck", true},
};

// With JetStream there are five servers: the meta group survives the loss of two, but a stream with
// four replicas does not.
std::unique_ptr<rehearsal::Testbed> start_cluster(bool with_jetstream) {
  rehearsal::TestbedOptions setup;
  setup.members = {"A", "B", "D"};
  setup.gate_timeout = "10s";
  if (with_jetstream) {
    setup.members.insert(setup.members.end(), {"E", "F"});
    setup.from = support::Release::real("2.10");
    setup.to = support::Release::real("newest");
    setup.jetstream = true;
  }
  auto testbed = std::make_unique<rehearsal::Testbed>(setup);
  testbed->up();
  if (!with_jetstream) return testbed;
  testbed->change_plan("policy: {",
                       "policy: { accept_rules: [raft-delete-range-possible, expected-sequence],");
  rehearsal::JetStreamClient client(base::split(testbed->urls(), ','));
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
         (defect.step.empty() || (fault.event == run::EventKind::step_started &&
                                  fault.step.find(defect.step) != std::string::npos));
}

// Returns the options for the first seed with that fault, instead of running all seeds before it.
std::vector<std::string> revealing_run(const rehearsal::Testbed& testbed, const Defect& defect) {
  base::Problems problems;
  const auto plan = plan::read_plan(testbed.plan(), problems);
  const auto preview =
      base::Json::parse(testbed.natsctl({"--output", "json", "plan", testbed.plan()}).text);
  REQUIRE((plan && preview));
  const auto steps = playbook::steps_from_json(*preview);
  REQUIRE(steps);
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const auto faults = faults::draw_faults(seed, *plan, *steps);
    if (faults.empty() || !reveals(faults.front(), defect)) continue;
    MESSAGE(defect.name, ": seed ", seed);
    return {"--inject-faults=1", "--seed", std::to_string(seed)};
  }
  FAIL("no seed has the fault");
  return {};
}

base::CommandResult rehearse(const rehearsal::Testbed& testbed,
                             const std::string& defect,
                             const std::vector<std::string>& options) {
  std::vector<std::string> words = {PROGRAM_WITH_DEFECTS,
                                    "--state-dir",
                                    testbed.path("natsctl-state").string(),
                                    "rehearse",
                                    testbed.plan()};
  words.insert(words.end(), options.begin(), options.end());
  const auto result = base::run_command({.argv = words,
                                         .timeout = std::chrono::minutes(20),
                                         .environment = {{"NATSCTL_DEFECT", defect}}});
  REQUIRE_MESSAGE(result, result.error().what);
  return *result;
}

}  // namespace

TEST_SUITE_BEGIN("faults: planted defects");

TEST_CASE("without a defect, no invariant is violated") {
  const auto output =
      rehearse(*start_cluster(false), "", {"--inject-faults", "--seed", "1", "--runs", "16"});
  CAPTURE(output.output);
  CHECK(output.status == 0);
}

TEST_CASE("each planted defect is detected") {
  for (const auto& defect : kDefects) {
    SUBCASE(defect.name.c_str()) {
      const auto testbed = start_cluster(defect.needs_jetstream);
      const auto output = rehearse(*testbed, defect.name, revealing_run(*testbed, defect));
      CAPTURE(output.output);
      CHECK(output.status == 5);
      CHECK(output.output.find(defect.violated) != std::string::npos);
    }
  }
}

TEST_SUITE_END();
