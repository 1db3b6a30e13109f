// SPDX-License-Identifier: Apache-2.0

// Every stop of a run names the commands that lead on, and they work (I25).
#include "run/recovery_options.h"

#include "base/text.h"
#include "run/control_request.h"
#include "tests/unit/run/runner_fixture.h"

#include <algorithm>
#include <set>

#include <doctest/doctest.h>

namespace {

using run::ControlRequest;
using run::Reason;
using runner_fixture::RunnerFixture;
using Words = std::vector<std::string>;

// One way in which a run can stop.
struct Stop {
  std::string name;
  std::function<void(RunnerFixture&)> cause;  // prepares the fixture, and stops the run
  std::optional<Reason> reason;               // nothing: natsctl was killed
  Words commands;                             // without "natsctl" and the run ID
};

void upgrade_until_killed(RunnerFixture& fixture, const std::string& step) {
  fixture.when_waiting = [=](const std::string& place) {
    if (place == step) throw runner_fixture::Killed();
  };
  REQUIRE_THROWS_AS(fixture.upgrade(), runner_fixture::Killed);
}

std::function<void(RunnerFixture&)> upgrade_with(std::function<void(RunnerFixture&)> prepare) {
  return [prepare = std::move(prepare)](RunnerFixture& fixture) {
    prepare(fixture);
    fixture.upgrade();
  };
}

void request_after_a(RunnerFixture& fixture, ControlRequest request) {
  fixture.options.pending_request = [&fixture, request]() -> std::optional<run::RequestReceived> {
    if (!std::ranges::contains(fixture.started_steps(), "A/restart-node")) return std::nullopt;
    return run::RequestReceived{request, true, "bob@desk"};
  };
}

void lease_elsewhere(RunnerFixture& fixture) {
  fixture.executor("B").store.lease_to("elsewhere", fixture.clock.wall() + std::chrono::hours(1));
}

std::vector<Stop> stops_before_a_change() {
  const Words again = {"upgrade plan.yaml"};
  return {
      {"a check fails",
       upgrade_with([](auto& f) { f.failing_steps = {"cluster/preflight"}; }),
       Reason::not_ready,
       again},
      {"the first gate meets a risk",
       upgrade_with([](auto& f) { f.risky_gates = {{"C/add-temp-node", "odd"}}; }),
       Reason::not_ready,
       {"upgrade plan.yaml", "upgrade plan.yaml --accept odd"}},
      {"another run has a lease",
       upgrade_with(lease_elsewhere),
       Reason::locked,
       {"upgrade plan.yaml", "upgrade plan.yaml --take-over"}},
      {"the deadline passes",
       upgrade_with([](auto& f) { f.options.deadline = f.clock.now(); }),
       Reason::deadline_exceeded,
       {"resume", "abort"}},
  };
}

std::vector<Stop> stops_on_request() {
  const Words all = {"resume", "abort", "rollback"};
  return {
      {"a pause",
       upgrade_with([](auto& f) { request_after_a(f, ControlRequest::pause); }),
       Reason::paused,
       all},
      {"an abort",
       upgrade_with([](auto& f) { request_after_a(f, ControlRequest::abort); }),
       Reason::aborted_elsewhere,
       {"upgrade plan.yaml", "rollback"}},
      {"a rollback",
       upgrade_with([](auto& f) { request_after_a(f, ControlRequest::rollback); }),
       Reason::rolled_back_elsewhere,
       {"upgrade plan.yaml"}},
      {"a kill while a server is down",
       [](auto& f) { upgrade_until_killed(f, "B/move-clients"); },
       std::nullopt,
       all},
      {"a kill after a start",
       [](auto& f) { upgrade_until_killed(f, "B/restart-node"); },
       std::nullopt,
       all},
  };
}

std::vector<Stop> stops_after_a_failure() {
  const Words all = {"resume", "abort", "rollback"};
  return {
      {"a gate fails",
       upgrade_with([](auto& f) { f.failing_gates = {"B/wait"}; }),
       Reason::step_failed,
       all},
      {"a gate meets a risk",
       upgrade_with([](auto& f) { f.risky_gates = {{"B/wait", "odd"}}; }),
       Reason::step_failed,
       {"resume", "resume --accept odd", "abort", "rollback"}},
      {"clients stay away, which a rollback would make worse",
       upgrade_with([](auto& f) {
         f.plan.policy.on_failure = plan::OnFailure::rollback;
         f.misses_clients_at = "B/wait";
       }),
       Reason::clients_missing,
       {"resume", "resume --accept missing-clients", "abort", "rollback"}},
      {"the first node is recovered",
       upgrade_with([](auto& f) { f.unhealthy_release = "2.0"; }),
       Reason::step_failed,
       {"resume", "abort"}},
      {"a recovery fails",
       upgrade_with(
           [](auto& f) { f.failing_gates = {"B/restart-node", "recover/B/restart-node"}; }),
       Reason::recovery_failed,
       all},
      {"the plan rolls back",
       upgrade_with([](auto& f) {
         f.plan.policy.on_failure = plan::OnFailure::rollback;
         f.failing_gates = {"B/restart-node"};
       }),
       Reason::failed_and_rolled_back,
       {"upgrade plan.yaml"}},
      {"a rollback meets a risk",
       [](auto& f) {
         f.upgrade();
         f.risky_gates = {{"recover/A/wait", "odd"}};
         f.handle_request(ControlRequest::rollback);
       },
       Reason::step_failed,
       {"resume", "resume --accept odd", "abort"}},
      {"other servers are outdated",
       upgrade_with([](auto& f) { f.options.find_outdated_servers = [] { return "E runs 1.0"; }; }),
       Reason::outdated_servers,
       all},
  };
}

void repair(RunnerFixture& fixture) {
  fixture.failing_steps.clear();
  fixture.failing_gates.clear();
  fixture.risky_gates.clear();
  fixture.misses_clients_at.clear();
  fixture.unhealthy_release.clear();
  fixture.options.find_outdated_servers = nullptr;
  fixture.executor("B").store.lease_to("elsewhere", {});
}

// Executes a command as natsctl would. Only a command that asks for a repair gets one.
Reason execute(RunnerFixture& fixture, const run::RecoveryOption& way) {
  fixture.when_waiting = [](const std::string&) {};
  fixture.options.pending_request = nullptr;
  fixture.options.deadline.reset();
  const auto words = base::split(way.command, ' ');
  if (way.purpose.ends_with("once fixed") || way.purpose == "To repair") repair(fixture);
  if (std::ranges::contains(words, "--accept")) fixture.plan.policy.accept.add(words.back());
  fixture.options.lease.take_over = std::ranges::contains(words, "--take-over");
  if (words.at(1) == "upgrade") return fixture.upgrade().reason;
  if (words.at(1) == "resume") return fixture.resume().reason;
  // A server that can run neither release has to be repaired in any case.
  if (run::fold(fixture.events()).reason == Reason::recovery_failed) repair(fixture);
  return fixture.handle_request(*run::parse_control_request(words.at(1))).reason;
}

void check_that_it_leads_on(const Stop& stop, std::size_t index) {
  RunnerFixture fixture;
  stop.cause(fixture);
  const auto way = run::recovery_options(run::fold(fixture.events())).at(index);
  CAPTURE(way.command);
  const auto reason = execute(fixture, way);
  CHECK_MESSAGE(exit_code_of(reason) == run::kSuccess, id_of(reason));
  CHECK_FALSE(fixture.servers["C"].running);
  for (const auto* node : {"A", "B"}) {
    CHECK(fixture.servers[node].running);
    if (reason != Reason::aborted)
      CHECK(fixture.servers[node].version == (reason == Reason::succeeded ? "2.0" : "1.0"));
  }
}

void check_ways_out(const std::vector<Stop>& stops) {
  for (const auto& stop : stops) {
    CAPTURE(stop.name);
    RunnerFixture fixture;
    stop.cause(fixture);
    const auto state = run::fold(fixture.events());
    REQUIRE(state.reason == stop.reason);
    Words commands;
    for (const auto& way : run::recovery_options(state)) {
      auto words = base::split(way.command, ' ');
      std::erase(words, "natsctl");
      std::erase(words, state.run);
      commands.push_back(base::join(words, " "));
    }
    REQUIRE(base::join(commands, ", ") == base::join(stop.commands, ", "));
    for (std::size_t index = 0; index < commands.size(); ++index)
      check_that_it_leads_on(stop, index);
  }
}

std::string servers_after(RunnerFixture& fixture) {
  fixture.upgrade();
  return run::describe_servers(run::fold(fixture.events()));
}

}  // namespace

TEST_SUITE("run: ways out") {
  TEST_CASE("the recovery options work after a stop before any change") {
    check_ways_out(stops_before_a_change());
  }

  TEST_CASE("the recovery options work after a control request or a kill") {
    check_ways_out(stops_on_request());
  }

  TEST_CASE("the recovery options work after a failure") {
    check_ways_out(stops_after_a_failure());
  }

  TEST_CASE("no rollback is offered if the operator has accepted that there is none") {
    RunnerFixture fixture;
    fixture.found = {{.id = "no-rollback", .severity = findings::Severity::risk}};
    fixture.failing_gates = {"B/wait"};
    fixture.upgrade();
    const auto ways = run::recovery_options(run::fold(fixture.events()));
    CHECK(ways.size() == 2);
    CHECK(ways.back().command.starts_with("natsctl abort"));
  }

  TEST_CASE("every command names the file with sudo's password once") {
    RunnerFixture fixture;
    fixture.failing_gates = {"B/wait"};
    fixture.upgrade();
    auto state = run::fold(fixture.events());
    state.arguments = {"upgrade", "--sudo-password-file", "/p"};
    const auto ways = run::recovery_options(state);
    REQUIRE(ways.size() == 3);
    for (const auto& way : ways)
      CHECK(std::ranges::count(base::split(way.command, ' '), "/p") == 1);
  }

  TEST_CASE("a run says that nothing was changed only if that is true") {
    RunnerFixture fixture;
    SUBCASE("a check has failed") {
      fixture.failing_steps = {"cluster/preflight"};
      CHECK(servers_after(fixture) == "Nothing was changed.");
    }
    SUBCASE("a drain has failed") {
      fixture.steps.list = {{.id = "A/drain", .action = "drain", .node = "A"}};
      fixture.failing_steps = {"A/drain"};
      CHECK(servers_after(fixture) ==
            "No server was restarted. Clients may have moved to other servers.");
    }
    SUBCASE("leaders have not stepped down") {
      fixture.steps.list = {{.id = "A/step-down", .action = "step-down", .node = "A"}};
      fixture.failing_steps = {"A/step-down"};
      CHECK(servers_after(fixture) == "No server was restarted. JetStream leaders may have moved.");
    }
    SUBCASE("the release is staged") {
      fixture.failing_gates = {"C/add-temp-node"};
      CHECK(servers_after(fixture).starts_with("No server was restarted. The staged files remain"));
    }
    SUBCASE("a node was recovered") {
      fixture.unhealthy_release = "2.0";
      CHECK(servers_after(fixture) == "A, B are on the previous version.");
    }
  }
}

TEST_CASE("a risk that has ended a run is accepted by repeating its command") {
  run::RunState state;
  state.run = "20260101-demo";
  state.arguments = {"repair", "plan.yaml"};
  state.steps.list = {{"cluster/repair-streams", "repair-streams", ""}};
  state.phase = run::Phase::finished;
  state.reason = Reason::findings;
  state.ending.risks = {"repair-drops-messages"};
  CHECK(run::recovery_options(state).at(1).command ==
        "natsctl repair plan.yaml --accept repair-drops-messages");
}
