// SPDX-License-Identifier: Apache-2.0
#include "run/control_request.h"

#include "tests/unit/run/runner_fixture.h"

#include <algorithm>
#include <map>

#include <doctest/doctest.h>

using run::ControlRequest;
using run::Reason;
using runner_fixture::Killed;
using runner_fixture::RunnerFixture;

namespace {

run::RunState stopped_run(run::Phase phase) {
  run::RunState state;
  state.run = "r1";
  state.phase = phase;
  if (phase == run::Phase::paused) state.reason = Reason::paused;
  state.message = "it is so";
  playbook::Step stop{.id = "A/move-clients", .action = "move-clients", .node = "A"};
  state.steps.list = {stop};
  return state;
}

// Sends a control request from another process while `step` waits at its gate.
void request_during(RunnerFixture& fixture, const std::string& step, ControlRequest request) {
  fixture.options.pending_request =
      [&fixture, step, request, started = false]() mutable -> std::optional<run::RequestReceived> {
    const auto steps = fixture.started_steps();
    started = started || std::find(steps.begin(), steps.end(), step) != steps.end();
    if (!started) return std::nullopt;
    return run::RequestReceived{request, true, "bob@desk"};
  };
}

void check_as_before(RunnerFixture& fixture) {
  for (const auto* node : {"A", "B"}) {
    CAPTURE(node);
    CHECK(fixture.servers[node].running);
    CHECK(fixture.servers[node].version == "1.0");
    CHECK(fixture.servers[node].installed == "1.0");
    CHECK(fixture.servers[node].starts["2.0"] <= 1);
    CHECK(fixture.servers[node].starts["1.0"] <= 1);
    CHECK_FALSE(fixture.executor(node).store.lease_expiry());
  }
  CHECK_FALSE(fixture.servers["C"].running);
}

Reason despite_a_kill(RunnerFixture& fixture, ControlRequest request) {
  try {
    return fixture.handle_request(request).reason;
  } catch (const Killed&) {
  }
  // If natsctl was killed before it recorded the request, the operator repeats it.
  const auto state = run::fold(fixture.events());
  return state.request ? fixture.resume().reason : fixture.handle_request(request).reason;
}

}  // namespace

TEST_SUITE_BEGIN("run: control requests");

TEST_CASE("control request names round-trip") {
  for (const auto request :
       {ControlRequest::pause, ControlRequest::abort, ControlRequest::rollback})
    CHECK(run::parse_control_request(name_of(request)) == request);
  CHECK_FALSE(run::parse_control_request("dance"));
}

TEST_CASE("an inapplicable request is rejected with an alternative") {
  const auto refused = [](ControlRequest request, const run::RunState& state, bool at_work) {
    return run::rejection_reason(request, state, at_work).value_or("");
  };
  CHECK(refused(ControlRequest::pause, stopped_run(run::Phase::finished), false) ==
        "run r1 has already finished: it is so");
  CHECK(refused(ControlRequest::abort, stopped_run(run::Phase::finished), false) ==
        "run r1 has already finished: it is so");
  CHECK(refused(ControlRequest::pause, stopped_run(run::Phase::paused), false) ==
        "run r1 is already paused: it is so; resume it with: natsctl resume r1");
  CHECK(
      refused(ControlRequest::pause, stopped_run(run::Phase::running), false).find("was killed") !=
      std::string::npos);
  CHECK(refused(ControlRequest::rollback, stopped_run(run::Phase::paused), false)
            .find("no upgraded nodes to roll back") != std::string::npos);
  for (const auto request :
       {ControlRequest::pause, ControlRequest::abort, ControlRequest::rollback})
    CHECK(refused(request, stopped_run(run::Phase::running), true).empty());
  auto changed = stopped_run(run::Phase::finished);
  changed.nodes["A"] = run::NodePhase::done;
  CHECK(refused(ControlRequest::rollback, changed, false).empty());
}

TEST_CASE("a pause request stops between two nodes and exits with 4") {
  RunnerFixture fixture;
  request_during(fixture, "A/move-clients", ControlRequest::pause);
  CHECK(fixture.upgrade().reason == Reason::paused);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["B"].starts.empty());
  CHECK_FALSE(fixture.servers["C"].running);
  fixture.options.pending_request = nullptr;
  CHECK(fixture.resume().reason == Reason::succeeded);
}

TEST_CASE("an abort completes the node in progress and removes the temporary node") {
  RunnerFixture fixture;
  request_during(fixture, "A/move-clients", ControlRequest::abort);
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::aborted_elsewhere);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["B"].starts.empty());
  CHECK_FALSE(fixture.servers["C"].running);
  CHECK(fixture.executor("C").forgotten);
  CHECK_FALSE(fixture.executor("A").store.lease_expiry());
  CHECK(run::fold(fixture.events()).phase == run::Phase::finished);
}

TEST_CASE("an abort of a killed run recovers the node in progress") {
  RunnerFixture fixture;
  fixture.killed_after_effect = 6;  // after A is activated
  CHECK_THROWS_AS(static_cast<void>(fixture.upgrade()), Killed);
  REQUIRE(fixture.servers["A"].installed == "2.0");
  CHECK(fixture.handle_request(ControlRequest::abort).reason == Reason::aborted);
  check_as_before(fixture);
}

TEST_CASE("an abort keeps a node that is healthy on the new release, and only such a node") {
  RunnerFixture fixture;
  fixture.when_waiting = [](const std::string& step) {
    if (step == "A/restart-node") throw Killed();
  };
  CHECK_THROWS_AS(static_cast<void>(fixture.upgrade()), Killed);
  fixture.when_waiting = [](const std::string&) {};
  SUBCASE("it passes its gate") {
    CHECK(fixture.handle_request(ControlRequest::abort).reason == Reason::aborted);
    CHECK(fixture.servers["A"].running);
    CHECK(fixture.servers["A"].starts == std::map<std::string, int>{{"2.0", 1}});
    CHECK(fixture.servers["B"].starts.empty());
    CHECK_FALSE(fixture.servers["C"].running);
  }
  SUBCASE("it does not") {
    fixture.unhealthy_release = "2.0";
    CHECK(fixture.handle_request(ControlRequest::abort).reason == Reason::aborted);
    check_as_before(fixture);
  }
}

TEST_CASE("a node that fails a later check is kept by an abort and drained by a rollback") {
  RunnerFixture fixture;
  auto& list = fixture.steps.list;
  list.insert(std::ranges::find(list, "B/wait", &playbook::Step::id),
              {.id = "A/wait-2", .action = "wait", .node = "A"});
  fixture.failing_steps = {"A/wait-2"};
  REQUIRE(fixture.upgrade().reason == Reason::step_failed);
  CHECK(fixture.handle_request(ControlRequest::abort).reason == Reason::aborted);
  CHECK(fixture.servers["A"].starts == std::map<std::string, int>{{"2.0", 1}});
  CHECK(fixture.handle_request(ControlRequest::rollback).reason == Reason::rolled_back);
  CHECK(std::ranges::contains(fixture.started_steps(), "recover/A/move-clients"));
  check_as_before(fixture);
}

TEST_CASE("a rollback request from another terminal reverts all nodes, and the upgrade fails") {
  RunnerFixture fixture;
  request_during(fixture, "B/move-clients", ControlRequest::rollback);
  CHECK(fixture.upgrade().reason == Reason::rolled_back_elsewhere);
  check_as_before(fixture);
}

TEST_CASE("a successful run is rolled back in reverse order, draining each node first") {
  RunnerFixture fixture;
  REQUIRE(fixture.upgrade().reason == Reason::succeeded);
  const auto started = fixture.started_steps().size();
  CHECK(fixture.handle_request(ControlRequest::rollback).reason == Reason::rolled_back);
  check_as_before(fixture);
  auto steps = fixture.started_steps();
  steps.erase(steps.begin(), steps.begin() + static_cast<std::ptrdiff_t>(started));
  CHECK(steps == std::vector<std::string>{"C/add-temp-node",
                                          "recover/B/wait",
                                          "recover/B/move-clients",
                                          "recover/B/revert-release",
                                          "recover/B/restart-node",
                                          "recover/A/wait",
                                          "recover/A/move-clients",
                                          "recover/A/revert-release",
                                          "recover/A/restart-node",
                                          "recover/C/remove-temp-node"});
  CHECK(run::rejection_reason(ControlRequest::rollback, run::fold(fixture.events()), false));
}

TEST_CASE("a rollback compares the data after each server, also when it is resumed") {
  RunnerFixture fixture;
  auto& list = fixture.steps.list;
  const playbook::Gate gate{.name = "jetstream-healthy", .conditions = {"no-stream-data-lost"}};
  list.insert(std::ranges::find(list, "B/restart-node", &playbook::Step::id) + 1,
              {.id = "B/wait-2", .action = "wait", .node = "B", .gate = gate});
  REQUIRE(fixture.upgrade().reason == Reason::succeeded);
  fixture.risky_gates["recover/B/wait-2"] = "stream-damaged";
  const auto paused = fixture.handle_request(ControlRequest::rollback);
  CHECK(paused.reason == Reason::step_failed);
  CHECK(paused.risks == std::vector<std::string>{"stream-damaged"});
  CHECK(fixture.servers["B"].version == "1.0");
  CHECK(fixture.resume().reason == Reason::step_failed);
  CHECK(fixture.servers["A"].version == "2.0");
  fixture.plan.policy.accept.add("stream-damaged");
  CHECK(fixture.resume().reason == Reason::rolled_back);
  CHECK(fixture.servers["B"].starts["1.0"] == 1);
  check_as_before(fixture);
}

TEST_CASE("a rollback killed after any event reverts all nodes when resumed") {
  RunnerFixture whole;
  REQUIRE(whole.upgrade().reason == Reason::succeeded);
  const auto before = whole.events().size();
  REQUIRE(whole.handle_request(ControlRequest::rollback).reason == Reason::rolled_back);
  const auto records = static_cast<int>(whole.events().size());
  for (int record = static_cast<int>(before) + 1; record < records; ++record) {
    CAPTURE(record);
    RunnerFixture fixture;
    REQUIRE(fixture.upgrade().reason == Reason::succeeded);
    fixture.killed_after_record = record;
    REQUIRE(despite_a_kill(fixture, ControlRequest::rollback) == Reason::rolled_back);
    check_as_before(fixture);
  }
}

TEST_CASE("an abort killed after any event completes when resumed") {
  for (int more = 1; more <= 4; ++more) {
    CAPTURE(more);
    RunnerFixture fixture;
    request_during(fixture, "B/wait", ControlRequest::pause);
    REQUIRE(fixture.upgrade().reason == Reason::paused);
    fixture.options.pending_request = nullptr;
    fixture.killed_after_record = static_cast<int>(fixture.events().size()) + more;
    REQUIRE(despite_a_kill(fixture, ControlRequest::abort) == Reason::aborted);
    CHECK(fixture.servers["A"].version == "2.0");
    CHECK(fixture.servers["B"].starts.empty());
    CHECK_FALSE(fixture.servers["C"].running);
  }
}

TEST_CASE("a rollback that fails at a node exits with 7, and can be tried again") {
  RunnerFixture fixture;
  REQUIRE(fixture.upgrade().reason == Reason::succeeded);
  fixture.failing_gates = {"recover/B/restart-node"};
  CHECK(fixture.handle_request(ControlRequest::rollback).reason == Reason::recovery_failed);
  CHECK(fixture.servers["A"].version == "2.0");
  fixture.failing_gates.clear();
  CHECK(fixture.resume().reason == Reason::rolled_back);
  CHECK(fixture.servers["A"].version == "1.0");
  CHECK(fixture.servers["B"].version == "1.0");
}

TEST_CASE("a run that leaves servers on the old release fails and can be resumed") {
  RunnerFixture fixture;
  std::string left = "the cluster has E, which runs 1.0";
  fixture.options.find_outdated_servers = [&] { return left; };
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::outdated_servers);
  CHECK(outcome.text == left);
  left.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
}

TEST_CASE("an interrupted rollback pauses between two nodes and can be resumed") {
  RunnerFixture fixture;
  REQUIRE(fixture.upgrade().reason == Reason::succeeded);
  std::stop_source signal;
  fixture.options.signal = signal.get_token();
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "recover/B/restart-node") signal.request_stop();
  };
  CHECK(fixture.handle_request(ControlRequest::rollback).reason == Reason::interrupted);
  CHECK(fixture.servers["B"].version == "1.0");
  CHECK(fixture.servers["A"].version == "2.0");
  fixture.options.signal = {};
  CHECK(fixture.resume().reason == Reason::rolled_back);
  check_as_before(fixture);
}

TEST_CASE("a run that was rolled back as requested exits with 0, but has not succeeded") {
  RunnerFixture fixture;
  REQUIRE(fixture.upgrade().reason == Reason::succeeded);
  CHECK(run::fold(fixture.events()).succeeded());
  CHECK(exit_code_of(fixture.handle_request(ControlRequest::rollback).reason) == run::kSuccess);
  CHECK_FALSE(run::fold(fixture.events()).succeeded());
}

TEST_CASE("an upgrade rolled back from another terminal fails, even if killed and resumed") {
  RunnerFixture fixture;
  request_during(fixture, "B/move-clients", ControlRequest::rollback);
  fixture.when_waiting = [](const std::string& step) {
    if (step == "recover/B/restart-node") throw Killed();
  };
  REQUIRE_THROWS_AS(static_cast<void>(fixture.upgrade()), Killed);
  fixture.when_waiting = [](const std::string&) {};
  fixture.options.pending_request = nullptr;
  CHECK(fixture.resume().reason == Reason::rolled_back_elsewhere);
  CHECK(exit_code_of(Reason::rolled_back_elsewhere) == run::kFailed);
}

TEST_SUITE_END();
