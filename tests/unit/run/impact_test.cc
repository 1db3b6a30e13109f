// SPDX-License-Identifier: Apache-2.0
#include "run/impact.h"

#include "base/text.h"
#include "tests/support/fake_jetstream.h"
#include "tests/unit/run/runner_fixture.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

// A has the new release, and B the old one.
struct HalfUpgraded {
  run::RunState state;
  run::Ending ending{.reason = run::Reason::step_failed};
  run::ImpactEvidence evidence{.failure = base::Error(base::ErrorCode::io, "failed")};
  gates::Lag lag{.node = "A", .names = {"stream APP/ORDERS"}, .streams = {"APP/ORDERS"}};

  HalfUpgraded() {
    runner_fixture::RunnerFixture fixture;
    fixture.failing_gates = {"B/wait"};
    fixture.upgrade();
    state = run::fold(fixture.events());
  }

  // Returns whether the first line and the second have these words.
  bool says(const std::string& suffering, const std::string& way) const {
    const auto lines = describe_impact(state, ending, evidence);
    CAPTURE(base::join(lines, "\n"));
    REQUIRE(lines.size() == 2);
    return lines[0].find(suffering) != std::string::npos && lines[1].starts_with(way);
  }
};

}  // namespace

TEST_SUITE("run: impact") {
  TEST_CASE_FIXTURE(HalfUpgraded,
                    "the absence of impact is reported after a failure, but not after a pause") {
    REQUIRE(state.ending.impact.size() == 1);
    CHECK(state.ending.impact[0].starts_with("No application impact seen"));
    ending.reason = run::Reason::paused;
    CHECK(describe_impact(state, ending, evidence).empty());
  }

  TEST_CASE_FIXTURE(
      HalfUpgraded,
      "a stall is reported with the step at which it began, even after a successful run") {
    ending.reason = run::Reason::succeeded;
    evidence.stalls = {{.key = "APP/EV", .what = "EV is silent", .step = "A/move-clients"}};
    CHECK(says("EV is silent",
               "Rolling back won't fix this: the stall began with step A/move-clients"));
    evidence.stalls[0].cause = cluster::Stall::Cause::no_requests;
    CHECK(says("EV is silent", "Check the consuming application"));
    evidence.stalls[0].cause = cluster::Stall::Cause::no_messages;  // a publisher may end
    CHECK(describe_impact(state, ending, evidence).empty());
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "a stream that is still electing a leader is named") {
    ending.reason = run::Reason::paused;
    ending.outages.leaderless_stream = "APP/ORDERS";
    support::FakeCluster servers{{"A", "B", "D"}};
    support::FakeJetStream jetstream;
    const auto describe = [&] {
      jetstream.show(servers);
      evidence.now = servers.snapshot({});
      return base::join(describe_impact(state, ending, evidence), "\n");
    };
    CHECK(describe().empty());
    jetstream.streams.front().leader = "";
    CHECK(describe() == "Streams without a leader: APP/ORDERS");
  }

  TEST_CASE_FIXTURE(HalfUpgraded,
                    "subscribers are said to miss messages only if interest is missing") {
    state.steps.list.push_back(
        {.id = "B/compare-interest", .action = "compare-interest", .node = "B"});
    state.failed = "B/compare-interest";
    CHECK(describe_impact(state, ending, evidence).at(0).starts_with("No application impact seen"));
    evidence.failure->has_missing_interest = true;
    CHECK(says("Subscribers may miss messages", "Resuming won't fix this"));
  }

  TEST_CASE_FIXTURE(HalfUpgraded, "resuming clears a lag only if the server catches up") {
    evidence.failure->lag = lag;
    CHECK(says("replicas on A are out of sync", "You can resume the run"));
    evidence.failure->lag.without_progress = 1min;
    evidence.failure->lag.is_out_of_contact = true;
    CHECK_FALSE(says("replicas on A are out of sync", "You can resume the run"));
  }

  TEST_CASE_FIXTURE(HalfUpgraded,
                    "the application impact is derived from the risk that stopped the run") {
    ending.risks = {"auth-rejected:A"};
    ending.rollback.is_blocked = false;
    CHECK(says("rejected by A", "A rollback should fix this"));
    ending.rollback.is_blocked = true;
    CHECK(says("rejected by A", "There is no safe rollback"));
    ending.risks = {"data-lost:APP/ORDERS"};
    evidence.stalls = {{.key = "APP/EV", .what = "EV is silent", .step = "A/restart-node"}};
    CHECK(says("Data was lost in APP/ORDERS", "Resuming or rolling back won't"));
    evidence.failure = actions::Failure(
        base::Error(base::ErrorCode::protocol, "ORDERS is gone, and natsctl cannot tell why"));
    CHECK(says("Data is missing in APP/ORDERS", "Unless an application deleted it"));
    evidence.failure.reset();
    ending.risks.clear();
    evidence.stalls.clear();
    evidence.problems = {{"B", cluster::Health::down, "B is down", "Start B."}};
    CHECK(describe_impact(state, ending, evidence) ==
          std::vector<std::string>{"B is down. Start B."});
  }

  TEST_CASE_FIXTURE(
      HalfUpgraded,
      "split replicas are tolerated only under an accepted rule, and only until the last node") {
    state.findings = {{.id = "series-skipped"}, {.id = "cluster-traffic"}};
    state.accepted.add("series-skipped");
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
