// SPDX-License-Identifier: Apache-2.0
#include "run/runner.h"

#include "base/wait.h"
#include "probe/message_ledger.h"
#include "tests/unit/run/runner_fixture.h"

#include <algorithm>

#include <doctest/doctest.h>

using run::Reason;
using runner_fixture::Killed;
using runner_fixture::RunnerFixture;

namespace {

// Runs an upgrade that is killed once, and resumes it until it completes.
Reason upgrade_despite_a_kill(RunnerFixture& fixture) {
  fixture.executor("A").follow_ups = fixture.executor("B").follow_ups = {"Edit the file."};
  try {
    return fixture.upgrade().reason;
  } catch (const Killed&) {
  }
  return fixture.resume().reason;
}

void check_upgraded(RunnerFixture& fixture) {
  for (const auto* node : {"A", "B"}) {
    CAPTURE(node);
    CHECK(fixture.servers[node].running);
    CHECK(fixture.servers[node].version == "2.0");
    CHECK(fixture.servers[node].starts["2.0"] == 1);
  }
  CHECK_FALSE(fixture.servers["C"].running);
  // Also if an earlier process has restarted the nodes.
  CHECK(std::get<run::RunFinished>(fixture.events().back().data).ending.follow_ups ==
        fixture.executor("A").follow_ups);
}

void check_a_is_back_and_b_untouched(RunnerFixture& fixture) {
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["A"].version == "1.0");
  CHECK(fixture.servers["B"].running);
  CHECK(fixture.servers["B"].starts.empty());
}

bool has_any_lease(RunnerFixture& fixture) {
  return fixture.executor("A").store.lease_expiry() || fixture.executor("B").store.lease_expiry();
}

}  // namespace

TEST_SUITE_BEGIN("run: runner");

TEST_CASE(
    "every member runs the release at the end, restarted once each, and the temporary node is "
    "gone") {
  RunnerFixture fixture;
  CHECK(fixture.upgrade().reason == Reason::succeeded);
  check_upgraded(fixture);
  CHECK_FALSE(has_any_lease(fixture));
  CHECK(fixture.started_steps().front() == "cluster/preflight");
  CHECK(fixture.started_steps().size() == fixture.steps.list.size());
}

TEST_CASE("the files of the temporary node are removed after success and kept after a failure") {
  RunnerFixture good;
  REQUIRE(good.upgrade().reason == Reason::succeeded);
  CHECK(good.executor("C").forgotten);
  CHECK_FALSE(good.executor("A").forgotten);
  RunnerFixture bad;
  bad.failing_steps = {"cluster/verify"};
  REQUIRE(bad.upgrade().reason != Reason::succeeded);
  CHECK_FALSE(bad.servers["C"].running);
  CHECK_FALSE(bad.executor("C").forgotten);
  bad.failing_steps.clear();
  REQUIRE(bad.resume().reason == Reason::succeeded);
  CHECK(bad.executor("C").forgotten);
}

TEST_CASE("a drained server keeps running if it is no longer safe to stop") {
  RunnerFixture fixture;
  fixture.failing_gates = {"A/restart-node/safe-to-stop"};
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::step_failed);
  CHECK(outcome.text.starts_with("A was not stopped: "));
  CHECK(outcome.text.find("safe-to-stop stayed shut") != std::string::npos);
  for (const auto* node : {"A", "B"}) {
    CHECK(fixture.servers[node].running);
    CHECK(fixture.servers[node].starts.empty());
  }
  CHECK(fixture.servers["A"].installed == "1.0");
  fixture.failing_gates.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
  check_upgraded(fixture);
}

TEST_CASE("a rollback pauses rather than stop a server that the cluster needs") {
  RunnerFixture fixture;
  REQUIRE(fixture.upgrade().reason == Reason::succeeded);
  fixture.failing_gates = {"recover/B/restart-node/safe-to-stop"};
  CHECK(fixture.handle_request(run::ControlRequest::rollback).reason == Reason::step_failed);
  CHECK(fixture.servers["B"].running);
  CHECK(fixture.servers["B"].version == "2.0");
  CHECK(fixture.servers["B"].installed == "2.0");
  fixture.failing_gates.clear();
  CHECK(fixture.resume().reason == Reason::rolled_back);
  CHECK(fixture.servers["B"].version == "1.0");
}

TEST_CASE("a server that exits at its gate fails the step immediately, with its last output") {
  RunnerFixture fixture;
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/restart-node") fixture.servers["A"].running = false;
  };
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  check_a_is_back_and_b_untouched(fixture);
  std::string reason;
  for (const auto& event : fixture.events()) {
    if (event.is<run::StepFailed>()) reason = event.text;
  }
  CHECK(reason ==
        "the server exited; last output:\npanic: no such thing\na remark of restart-node");
}

TEST_CASE("gate changes are reported within a second, changes of numbers less often") {
  RunnerFixture fixture;
  auto& seen = fixture.seen["A/restart-node"];
  seen = {"n1 is away", "n2 is away", "n2 is away", "n2 is away"};
  for (int sample = 0; sample < 44; ++sample)
    seen.push_back("n2 is away for " + std::to_string(sample / 2) + "s");
  for (int sample = 0; sample < 8; ++sample)
    seen.push_back(sample % 4 < 2 ? "n3 is away" : "n4 is away");
  CHECK(fixture.upgrade().reason == Reason::succeeded);
  std::vector<std::string> reported;
  for (const auto& event : fixture.events()) {
    if (!event.is<run::StepWaiting>() || event.step != "A/restart-node") continue;
    if (event.text.find(" is away") != std::string::npos)
      reported.push_back(event.text.substr(event.text.rfind(": ") + 2));
  }
  CHECK(reported == std::vector<std::string>{"n1 is away",
                                             "n2 is away",
                                             "n2 is away for 0s",
                                             "n2 is away for 10s",
                                             "n2 is away for 20s",
                                             "n3 is away",
                                             "n4 is away"});
}

TEST_CASE("the notes of a step are also reported if it fails") {
  RunnerFixture fixture;
  fixture.failing_steps = {"A/activate-release"};
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  std::string reason;
  for (const auto& event : fixture.events()) {
    if (event.is<run::StepFailed>()) reason = event.text;
  }
  CHECK(reason.ends_with("; a remark of activate-release"));
}

TEST_CASE("a server that exits once at its gate is started again") {
  RunnerFixture fixture;
  bool ended = false;
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/restart-node" && !std::exchange(ended, true))
      fixture.servers["A"].running = false;
  };
  CHECK(fixture.upgrade().reason == Reason::succeeded);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["A"].starts["2.0"] == 2);
  CHECK(fixture.servers["B"].starts["2.0"] == 1);
}

TEST_CASE("a step is journaled before it takes effect, and its result afterwards") {
  RunnerFixture fixture;
  bool seen = false;
  fixture.when_waiting = [&](const std::string& step) {
    if (step != "A/restart-node") return;
    seen = true;
    CHECK(fixture.started_steps().back() == "A/restart-node");
    CHECK(fixture.servers["A"].running);
  };
  CHECK(fixture.upgrade().reason == Reason::succeeded);
  CHECK(seen);
}

TEST_CASE("a run killed after any event resumes to the same result with one restart per node") {
  RunnerFixture whole;
  REQUIRE(whole.upgrade().reason == Reason::succeeded);
  const auto records = static_cast<int>(whole.events().size());
  for (int record = 1; record < records; ++record) {
    CAPTURE(record);
    RunnerFixture fixture;
    fixture.killed_after_record = record;
    REQUIRE(upgrade_despite_a_kill(fixture) == Reason::succeeded);
    check_upgraded(fixture);
    CHECK_FALSE(has_any_lease(fixture));
  }
}

TEST_CASE("a run killed after any effect resumes to the same result with one restart per node") {
  for (int effect = 1; effect <= 12; ++effect) {
    CAPTURE(effect);
    RunnerFixture fixture;
    fixture.killed_after_effect = effect;
    REQUIRE(upgrade_despite_a_kill(fixture) == Reason::succeeded);
    check_upgraded(fixture);
  }
}

TEST_CASE("a release that never becomes healthy is reverted, and no other node is changed") {
  RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::step_failed);
  CHECK(outcome.text.find("node-healthy stayed shut") != std::string::npos);
  check_a_is_back_and_b_untouched(fixture);
  CHECK_FALSE(has_any_lease(fixture));
}

TEST_CASE("a failing upgrade killed after any event recovers the node and halts when resumed") {
  RunnerFixture whole;
  whole.unhealthy_release = "2.0";
  REQUIRE(whole.upgrade().reason == Reason::step_failed);
  const auto records = static_cast<int>(whole.events().size());
  for (int record = 1; record < records; ++record) {
    CAPTURE(record);
    RunnerFixture fixture;
    fixture.unhealthy_release = "2.0";
    fixture.killed_after_record = record;
    REQUIRE(upgrade_despite_a_kill(fixture) == Reason::step_failed);
    check_a_is_back_and_b_untouched(fixture);
  }
}

TEST_CASE("a check that fails after all changes of a node leaves the node as it is") {
  RunnerFixture fixture;
  playbook::Step check;
  check.id = "A/wait-2";
  check.action = "wait";
  check.stage = playbook::Stage::verify;
  check.node = "A";
  check.gate = playbook::Gate{.name = "whole", .conditions = {"whole"}};
  auto& list = fixture.steps.list;
  const auto started = std::find_if(
      list.begin(), list.end(), [](const auto& step) { return step.id == "A/restart-node"; });
  list.insert(started + 1, check);
  fixture.failing_gates = {"A/wait-2"};
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::step_failed);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["A"].starts["2.0"] == 1);
  CHECK(fixture.servers["B"].starts.empty());
  fixture.failing_gates.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
  check_upgraded(fixture);
}

TEST_CASE("a halted run resumes where it stopped once the cause is fixed") {
  RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  REQUIRE(fixture.upgrade().reason == Reason::step_failed);
  fixture.unhealthy_release.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["B"].version == "2.0");
}

TEST_CASE("a check that fails before any change ends the run with nothing changed") {
  RunnerFixture fixture;
  fixture.failing_steps = {"cluster/preflight"};
  CHECK(fixture.upgrade().reason == Reason::not_ready);
  CHECK(fixture.servers["A"].starts.empty());
  CHECK(fixture.servers["C"].starts.empty());
}

TEST_CASE("a temporary node that does not join is removed, and nothing else was changed") {
  RunnerFixture fixture;
  fixture.failing_gates = {"C/add-temp-node"};
  CHECK(fixture.upgrade().reason == Reason::not_ready);
  CHECK_FALSE(fixture.servers["C"].running);
  CHECK(fixture.servers["A"].starts.empty());
}

TEST_CASE("a node is not changed while another one is unhealthy") {
  RunnerFixture fixture;
  fixture.failing_gates = {"B/move-clients/other-nodes-healthy"};
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["B"].starts.empty());
  CHECK(fixture.servers["B"].version == "1.0");
}

TEST_CASE("on_failure: rollback reverts all upgraded nodes") {
  RunnerFixture fixture;
  fixture.plan.policy.on_failure = plan::OnFailure::rollback;
  fixture.failing_gates = {"B/restart-node"};
  CHECK(fixture.upgrade().reason == Reason::failed_and_rolled_back);
  CHECK(fixture.servers["A"].version == "1.0");
  CHECK(fixture.servers["B"].version == "1.0");
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["B"].running);
  CHECK_FALSE(fixture.servers["C"].running);
}

TEST_CASE("no serving node is rolled back while another one is unhealthy") {
  RunnerFixture fixture;
  fixture.plan.policy.on_failure = plan::OnFailure::rollback;
  fixture.failing_gates = {"B/restart-node", "recover/A/wait/other-nodes-healthy"};
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::step_failed);
  CHECK(outcome.text.find("A was not rolled back and is still running") != std::string::npos);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["A"].starts["1.0"] == 0);
  CHECK(fixture.servers["B"].version == "1.0");
  CHECK(fixture.servers["B"].running);
}

TEST_CASE("a failed node is recovered although its lease cannot be written") {
  RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  fixture.when_waiting = [&](const std::string& step) {
    fixture.clock.advance(std::chrono::minutes(1));  // forces a lease renewal
    if (step == "A/restart-node") fixture.executor("A").store.is_full = true;
  };
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  check_a_is_back_and_b_untouched(fixture);
}

TEST_CASE("a resumed recovery starts its server although the lease of another node fails") {
  RunnerFixture whole;
  whole.unhealthy_release = "2.0";
  REQUIRE(whole.upgrade().reason == Reason::step_failed);
  const auto events = whole.events();
  RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  fixture.killed_after_record = static_cast<int>(
      std::ranges::find(events, "recover/A/revert-release", &run::Event::step)->seq);
  REQUIRE_THROWS_AS(fixture.upgrade(), runner_fixture::Killed);
  fixture.servers["A"].running = false;
  fixture.executor("B").store.is_full = true;
  CHECK(fixture.resume().reason == Reason::step_failed);
  check_a_is_back_and_b_untouched(fixture);
}

TEST_CASE("a recovery that fails halfway starts the installed release") {
  RunnerFixture fixture;
  fixture.failing_steps = {"recover/A/revert-release"};
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/restart-node") fixture.servers["A"].running = false;
  };
  CHECK(fixture.upgrade().reason == Reason::recovery_failed);
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["B"].starts.empty());
}

TEST_CASE("a failed recovery requires manual intervention") {
  RunnerFixture fixture;
  fixture.unhealthy_release = "2.0";
  fixture.failing_gates = {"recover/A/restart-node"};
  CHECK(fixture.upgrade().reason == Reason::recovery_failed);
  CHECK(fixture.servers["B"].starts.empty());
}

TEST_CASE("an interrupt completes the node in progress first") {
  RunnerFixture fixture;
  std::stop_source graceful;
  fixture.options.graceful = graceful.get_token();
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/move-clients") graceful.request_stop();
  };
  CHECK(fixture.upgrade().reason == Reason::interrupted);
  CHECK(fixture.servers["A"].version == "2.0");
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["B"].starts.empty());
  fixture.options.graceful = {};
  CHECK(fixture.resume().reason == Reason::succeeded);
  check_upgraded(fixture);
}

TEST_CASE("a second interrupt stops at once, and the run can still be resumed") {
  RunnerFixture fixture;
  std::stop_source both;
  fixture.options.graceful = both.get_token();
  fixture.options.immediate = both.get_token();
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/move-clients") both.request_stop();
  };
  CHECK(fixture.upgrade().reason == Reason::interrupted);
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["A"].starts.empty());
  fixture.options.graceful = {};
  fixture.options.immediate = {};
  CHECK(fixture.resume().reason == Reason::succeeded);
  check_upgraded(fixture);
}

TEST_CASE(
    "a wait inside an executor is journaled, renews the leases and ends at the second signal") {
  RunnerFixture fixture;
  std::stop_source graceful;
  std::stop_source immediate;
  fixture.options.graceful = graceful.get_token();
  fixture.options.immediate = immediate.get_token();
  const auto second_signal_at = fixture.clock.now() + 3 * run::Leases::kDuration;
  const auto never = [&] {
    graceful.request_stop();
    CHECK(fixture.executor("B").store.lease_expiry() > fixture.clock.wall());
    if (fixture.clock.now() >= second_signal_at) immediate.request_stop();
    return false;
  };
  fixture.when_waiting = [&](const std::string& step) {
    if (step != "A/restart-node") return;
    CHECK_FALSE(base::wait_until(
        {"waiting for a Pod", std::chrono::hours(1), std::chrono::minutes(1)}, never));
  };
  CHECK(fixture.upgrade().reason == Reason::interrupted);
  CHECK(immediate.stop_requested());
  CHECK_FALSE(fixture.executor("B").store.lease_expiry());
  CHECK(std::ranges::count(fixture.events(), "waiting for a Pod", &run::Event::text) == 1);
}

TEST_CASE("a deadline pauses the run between two nodes") {
  RunnerFixture fixture;
  fixture.options.deadline = fixture.clock.now() + std::chrono::seconds(7);
  CHECK(fixture.upgrade().reason == Reason::deadline_exceeded);
  CHECK(run::fold(fixture.events()).node_in_progress().empty());
  fixture.options.deadline.reset();
  CHECK(fixture.resume().reason == Reason::succeeded);
}

TEST_CASE("a lost message stops the run before the next node") {
  RunnerFixture fixture;
  bool lost = false;
  fixture.options.loss = [&](run::Count) -> std::optional<std::string> {
    return lost ? std::optional<std::string>("1 message was lost") : std::nullopt;
  };
  fixture.when_waiting = [&](const std::string& step) { lost = lost || step == "A/restart-node"; };
  CHECK(fixture.upgrade().reason == Reason::messages_lost);
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["B"].starts.empty());
}

TEST_CASE("a run that lost messages does not succeed by being resumed") {
  RunnerFixture fixture;
  fixture.plan.probe.emplace();
  probe::ProbeResult ledger;
  fixture.options.traffic = [&] { return std::exchange(ledger, {}); };
  fixture.options.loss = [&](run::Count) {
    return ledger.handover.lost > 0 ? std::optional<std::string>("lost") : std::nullopt;
  };
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/restart-node") ledger.handover.lost = 2;
  };
  REQUIRE(fixture.upgrade().reason == Reason::messages_lost);
  const auto resumed = fixture.resume();
  CHECK(resumed.reason == Reason::messages_lost);
  CHECK(resumed.text.find("lost 2 confirmed messages") != std::string::npos);
  CHECK(fixture.servers["B"].version == "2.0");
}

TEST_CASE("a run that lost messages does not succeed by being killed and resumed") {
  RunnerFixture fixture;
  fixture.plan.probe.emplace();
  std::int64_t lost = 0;
  fixture.options.count_lost_messages = [&] { return lost; };
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/restart-node") lost = 2;
    if (step == "B/restart-node" && std::exchange(lost, 0) > 0) throw runner_fixture::Killed();
  };
  REQUIRE_THROWS_AS(fixture.upgrade(), runner_fixture::Killed);
  const auto resumed = fixture.resume();
  CHECK(resumed.reason == Reason::messages_lost);
  CHECK(resumed.text.find("lost 2 confirmed messages") != std::string::npos);
}

TEST_CASE("a run that is resumed after its verification verifies again") {
  RunnerFixture fixture;
  fixture.options.find_outdated_servers = [] { return "E runs 1.0"; };
  REQUIRE(fixture.upgrade().reason == Reason::outdated_servers);
  fixture.options.find_outdated_servers = nullptr;
  fixture.failing_steps = {"cluster/verify"};
  CHECK(fixture.resume().reason == Reason::step_failed);
  fixture.failing_steps.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
}

TEST_CASE("the quorum is checked before a stop although no gate of the playbook has it") {
  RunnerFixture fixture;
  fixture.unmet_condition = "raft-quorum-without-node";
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["A"].starts.empty());
}

TEST_CASE("a server that is not safe to stop after a hook is not restarted by its recovery") {
  RunnerFixture fixture;
  auto& list = fixture.steps.list;
  list.insert(
      std::find_if(list.begin(), list.end(), [](const auto& step) { return step.node == "A"; }),
      {.id = "A/before-1", .action = "run-command", .node = "A", .args = {}, .gate = {}});
  SUBCASE("at its gate") {
    fixture.failing_gates = {"A/wait"};
  }
  SUBCASE("directly before the stop") {
    fixture.failing_gates = {"A/restart-node/safe-to-stop"};
  }
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["A"].starts.empty());
  fixture.failing_gates.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
}

TEST_CASE("a check or a hook that fails after the start does not stop the healthy server") {
  RunnerFixture fixture;
  auto& list = fixture.steps.list;
  list.insert(
      std::find_if(list.begin(), list.end(), [](const auto& step) { return step.node == "B"; }),
      {{.id = "A/wait-2", .action = "wait", .node = "A", .args = {}, .gate = {}},
       {.id = "A/after-1", .action = "run-command", .node = "A", .args = {}, .gate = {}}});
  SUBCASE("a check before the hook fails") {
    fixture.failing_steps = {"A/wait-2"};
    CHECK(fixture.upgrade().reason == Reason::step_failed);
  }
  SUBCASE("the hook fails") {
    fixture.failing_steps = {"A/after-1"};
    CHECK(fixture.upgrade().reason == Reason::step_failed);
  }
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["A"].version == "2.0");
}

// Pauses an upgrade while A starts.
void interrupt_after_a(RunnerFixture& fixture) {
  std::stop_source graceful;
  fixture.options.graceful = graceful.get_token();
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "A/restart-node") graceful.request_stop();
  };
  REQUIRE(fixture.upgrade().reason == Reason::interrupted);
  fixture.options.graceful = {};
  fixture.when_waiting = [](const std::string&) {};
}

TEST_CASE("a temporary node that died while the run was paused joins again") {
  RunnerFixture fixture;
  interrupt_after_a(fixture);
  fixture.servers["C"].running = false;
  bool was_there = false;
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "B/move-clients") was_there = fixture.servers["C"].running;
  };
  CHECK(fixture.resume().reason == Reason::succeeded);
  CHECK(was_there);
}

TEST_CASE("a temporary node that dies at any gate joins again, and the step is repeated") {
  for (const auto* place :
       {"A/wait", "A/restart-node/safe-to-stop", "B/move-clients/other-nodes-healthy"}) {
    CAPTURE(place);
    RunnerFixture fixture;
    bool has_died = false;
    fixture.when_waiting = [&](const std::string& step) {
      fixture.failing_gates.clear();
      if (step != place || std::exchange(has_died, true)) return;
      fixture.servers["C"].running = false;
      fixture.failing_gates = {place};
    };
    CHECK(fixture.upgrade().reason == Reason::succeeded);
    CHECK(fixture.servers["C"].starts["1.0"] == 2);
    check_upgraded(fixture);
  }
}

TEST_CASE("a run reports a network outage, reverts nothing, and continues automatically") {
  RunnerFixture fixture;
  std::optional<base::Time> back_at;
  for (const auto* node : {"A", "B"})
    fixture.executor(node).store.is_offline = [&] {
      return back_at && fixture.clock.now() < *back_at;
    };
  fixture.when_waiting = [&](const std::string& step) {
    fixture.failing_gates.clear();
    if (step != "A/restart-node" || back_at) return;
    back_at = fixture.clock.now() + std::chrono::minutes(20);
    fixture.failing_gates = {step};
  };
  SUBCASE("without a deadline") {
    CHECK(fixture.upgrade().reason == Reason::succeeded);
    check_upgraded(fixture);
  }
  SUBCASE("unless its deadline passes") {
    fixture.options.deadline = fixture.clock.now() + std::chrono::minutes(10);
    CHECK(fixture.upgrade().reason == Reason::deadline_exceeded);
    CHECK(fixture.servers["A"].version == "2.0");
  }
  CHECK(std::ranges::any_of(fixture.events(), [](const auto& event) {
    return event.text.starts_with("waiting for the network");
  }));
}

TEST_CASE("a member that was upgraded and died while the run was paused is started again") {
  RunnerFixture fixture;
  interrupt_after_a(fixture);
  fixture.servers["A"].running = false;
  CHECK(fixture.resume().reason == Reason::succeeded);
  CHECK(fixture.servers["A"].running);
  CHECK(fixture.servers["A"].starts["2.0"] == 2);
  CHECK(fixture.servers["B"].starts["2.0"] == 1);
}

TEST_CASE("findings and acceptances are journaled, and a resumed run adds only the new ones") {
  RunnerFixture fixture;
  fixture.found = {{.id = "no-rollback", .severity = findings::Severity::risk, .subject = "A"}};
  fixture.plan.policy.accept.add("no-rollback");
  interrupt_after_a(fixture);
  CHECK(run::fold(fixture.events()).findings == fixture.found);
  fixture.plan.policy.accept.add("stream-offline:ORDERS");
  REQUIRE(fixture.resume().reason == Reason::succeeded);
  fixture.plan.policy.accept.add("duplicate-messages");
  REQUIRE(fixture.handle_request(run::ControlRequest::rollback).reason == Reason::rolled_back);
  std::vector<std::string> entries;
  for (const auto& event : fixture.events()) {
    if (const auto* accepted = event.as<run::RisksAccepted>())
      entries.insert(entries.end(), accepted->entries.begin(), accepted->entries.end());
  }
  CHECK(entries == fixture.plan.policy.accept.entries);
  CHECK(run::fold(fixture.events()).accepted == fixture.plan.policy.accept);
}

TEST_SUITE_END();

TEST_CASE("a change by the platform's owner pauses the run, also during the last node") {
  for (const std::string node : {"A", "B"}) {
    RunnerFixture fixture;
    fixture.when_waiting = [&](const std::string& step) {
      if (step == node + "/restart-node") fixture.executor("A").foreign_change = "another template";
    };
    CHECK(fixture.upgrade().reason == Reason::drift);
    CHECK(fixture.servers["B"].version == (node == "A" ? "1.0" : "2.0"));
    fixture.when_waiting = [](const std::string&) {};
    fixture.executor("A").foreign_change.clear();
    CHECK(fixture.resume().reason == Reason::succeeded);
    check_upgraded(fixture);
  }
}

TEST_CASE("a server is not stopped while its platform sends no clients to the others") {
  RunnerFixture fixture;
  fixture.executor("B").unready_peers = "Pod A is not ready";
  CHECK(fixture.upgrade().reason == Reason::step_failed);
  CHECK(fixture.servers["B"].starts.empty());
  fixture.executor("B").unready_peers.clear();
  CHECK(fixture.resume().reason == Reason::succeeded);
}
