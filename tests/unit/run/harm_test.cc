// SPDX-License-Identifier: Apache-2.0
#include "run/harm.h"

#include "base/text.h"
#include "tests/unit/run/runner_fixture.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

// A has the new release, and B the old one.
struct HalfUpgraded {
  run::RunState state;
  run::HarmEvidence evidence{.reason = run::Reason::step_failed};
  gates::Lag lag{.node = "A", .names = {"stream APP > ORDERS"}, .streams = {"APP/ORDERS"}};

  HalfUpgraded() {
    runner_fixture::RunnerFixture fixture;
    fixture.failing_gates = {"B/wait"};
    fixture.upgrade();
    state = run::fold(fixture.events());
  }

  // Returns whether the first line and the second have these words.
  bool says(const std::string& suffering, const std::string& way) const {
    const auto lines = describe_harm(state, evidence);
    CAPTURE(base::join(lines, "\n"));
    REQUIRE(lines.size() == 2);
    return lines[0].find(suffering) != std::string::npos && lines[1].starts_with(way);
  }
};

}  // namespace

TEST_SUITE("run: harm") {
  TEST_CASE_FIXTURE(HalfUpgraded, "a failure without harm says so, and a pause says nothing") {
    REQUIRE(state.harm.size() == 1);
    CHECK(state.harm[0].starts_with("natsctl sees no harm"));
    evidence.reason = run::Reason::paused;
    CHECK(describe_harm(state, evidence).empty());
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "a stall is named at every stop, with the step that began it") {
    evidence.reason = run::Reason::succeeded;
    evidence.stalls = {{.key = "APP > EV", .what = "EV is silent", .step = "A/move-clients"}};
    CHECK(says("EV is silent", "Going back will not end it, since it began with A/move-clients"));
    evidence.stalls[0].cause = cluster::Stall::Cause::no_requests;
    CHECK(says("EV is silent", "Check its application"));
    evidence.stalls[0].cause = cluster::Stall::Cause::no_messages;  // a publisher may end
    CHECK(describe_harm(state, evidence).empty());
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "going on ends a lag only if the server catches up") {
    evidence.lag = lag;
    CHECK(says("without the replicas on A", "Going on ends it"));
    evidence.lag.without_progress = 1min;
    CHECK_FALSE(says("without the replicas on A", "Going on ends it"));
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "the risk of a stop says what applications suffer") {
    evidence.risks = {"login-rejected:A"};
    evidence.is_rollback_blocked = false;
    CHECK(says("rejected by A", "A rollback should fix this"));
    evidence.is_rollback_blocked = true;
    CHECK(says("rejected by A", "These releases do not allow"));
    evidence.risks = {"data-lost:APP/ORDERS"};
    evidence.stalls = {{.key = "APP > EV", .what = "EV is silent", .step = "A/restart-node"}};
    CHECK(says("lost data of APP/ORDERS", "Neither"));
    evidence.risks.clear();
    evidence.stalls.clear();
    evidence.silent_members = {"B"};
    CHECK(says("do without B", "Neither"));
  }

  TEST_CASE_FIXTURE(HalfUpgraded,
                    "a run goes through a split only by a rule, and verifies its end") {
    state.findings = {{.id = "skip-releases"}, {.id = "cluster-traffic"}};
    state.accepted.add("skip-releases");
    CHECK(note_split(state, lag).empty());
    state.accepted.add("cluster-traffic");
    findings::append(state.findings, note_split(state, lag));
    CHECK(findings::with_id(state.findings, "replicas-split").size() == 1);
    CHECK(risks_of_split(state) == std::vector<std::string>{"stream-unhealthy:APP/ORDERS"});
    state.nodes["B"] = run::NodePhase::restarting;
    CHECK(risks_of_split(state).empty());
    CHECK(note_split(state, lag).empty());
  }
}
