// SPDX-License-Identifier: Apache-2.0
#include "run/recovery_options.h"
#include "tests/unit/run/runner_fixture.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

using run::Reason;
using runner_fixture::RunnerFixture;
using Names = std::vector<std::string>;

template <class Data>
Names nodes_with(const RunnerFixture& fixture) {
  Names nodes;
  for (const auto& event : fixture.events()) {
    if (event.is<Data>()) nodes.push_back(event.node);
  }
  return nodes;
}

// Somebody approves each question after this time.
void approve_after(RunnerFixture& fixture, base::nanoseconds delay) {
  fixture.options.pending_approval =
      [&fixture, delay](std::uint64_t question) -> std::optional<run::ApprovalGiven> {
    if (fixture.clock.wall() - fixture.events().at(question - 1).time < delay) return std::nullopt;
    return run::ApprovalGiven{"bob@desk"};
  };
}

// Calls `action` while a question is open, and does not answer it.
void instead_of_approving(RunnerFixture& fixture, std::function<void()> action) {
  fixture.options.pending_approval = [action = std::move(action)](std::uint64_t) {
    action();
    return std::optional<run::ApprovalGiven>();
  };
}

using CommandOutcome = base::Result<base::CommandResult>;

// The command of --hold-while has these results when `step` is done, and exits with 1 otherwise.
void hold_after(RunnerFixture& fixture,
                const std::string& step,
                std::vector<CommandOutcome> results) {
  fixture.options.controls.hold_while = "alerts";
  fixture.options.run_command = [&fixture,
                                 step,
                                 results = std::move(results),
                                 next = std::size_t{0}](const base::Command&) mutable {
    const bool is_due =
        std::ranges::contains(fixture.started_steps(), step) && next < results.size();
    return is_due ? results[next++] : CommandOutcome(base::CommandResult{1, ""});
  };
}

}  // namespace

TEST_SUITE("run: approvals and holds") {
  TEST_CASE("approval is requested after the first node, after each but the last, or never") {
    for (const auto& [approve, asked] : {std::pair(run::Approve::never, Names{}),
                                         std::pair(run::Approve::first_node, Names{"A"}),
                                         std::pair(run::Approve::each_node, Names{"A", "B"})}) {
      RunnerFixture fixture;
      fixture.add_third_member();
      fixture.options.controls.approve = approve;
      approve_after(fixture, std::chrono::seconds(1));
      CHECK(fixture.upgrade().reason == Reason::succeeded);
      CHECK(nodes_with<run::ApprovalRequested>(fixture) == asked);
      CHECK(nodes_with<run::ApprovalGiven>(fixture) == asked);
    }
  }

  TEST_CASE("on an upgrade path, each-node also requests approval between runs") {
    RunnerFixture fixture;
    fixture.options.controls = {.approve = run::Approve::each_node, .previous_node = "A"};
    approve_after(fixture, {});
    CHECK(fixture.upgrade().reason == Reason::succeeded);
    CHECK(nodes_with<run::ApprovalRequested>(fixture) == Names{"A", "A"});
  }

  TEST_CASE("the leases are renewed while a run waits for longer than they last") {
    RunnerFixture fixture;
    fixture.options.controls.approve = run::Approve::first_node;
    const auto start = fixture.clock.now();
    fixture.options.pending_approval = [&](std::uint64_t) -> std::optional<run::ApprovalGiven> {
      CHECK(fixture.executor("B").store.lease_expiry() > fixture.clock.wall());
      CHECK(fixture.servers["B"].running);
      fixture.clock.advance(std::chrono::seconds(30));
      if (fixture.clock.now() - start < 3 * run::Leases::kDuration) return std::nullopt;
      return run::ApprovalGiven{"bob@desk"};
    };
    CHECK(fixture.upgrade().reason == Reason::succeeded);
  }

  TEST_CASE("a pause, a signal or the deadline ends the wait for approval, and resuming approves") {
    RunnerFixture fixture;
    fixture.options.controls.approve = run::Approve::first_node;
    fixture.options.user = "alice@laptop";
    std::stop_source signal;
    std::optional<run::RequestReceived> request;
    fixture.options.graceful = signal.get_token();
    fixture.options.pending_request = [&] { return request; };
    auto reason = Reason::paused;
    SUBCASE("pause") {
      instead_of_approving(fixture,
                           [&] { request = {run::ControlRequest::pause, true, "bob@desk"}; });
    }
    SUBCASE("signal") {
      reason = Reason::interrupted;
      instead_of_approving(fixture, [&] { signal.request_stop(); });
    }
    SUBCASE("deadline") {
      reason = Reason::deadline_exceeded;
      fixture.options.deadline = fixture.clock.now() + std::chrono::hours(1);
      instead_of_approving(fixture, [&] { fixture.clock.advance(std::chrono::minutes(10)); });
    }
    CHECK(fixture.upgrade().reason == reason);
    CHECK(fixture.servers["B"].version == "1.0");
    CHECK(run::recovery_options(run::fold(fixture.events())).front().purpose ==
          "To approve and continue");
    request.reset();
    fixture.options.graceful = {};
    fixture.options.deadline.reset();
    CHECK(fixture.resume().reason == Reason::succeeded);
    Names people;
    for (const auto& event : fixture.events()) {
      if (const auto* received = event.as<run::RequestReceived>()) people.push_back(received->by);
      if (const auto* given = event.as<run::ApprovalGiven>()) people.push_back(given->by);
    }
    CHECK(people ==
          (reason == Reason::paused ? Names{"bob@desk", "alice@laptop"} : Names{"alice@laptop"}));
  }

  TEST_CASE("approval is requested again after kill -9") {
    RunnerFixture fixture;
    fixture.options.controls.approve = run::Approve::first_node;
    instead_of_approving(fixture, [] { throw runner_fixture::Killed{}; });
    CHECK_THROWS_AS(fixture.upgrade(), runner_fixture::Killed);
    approve_after(fixture, {});
    CHECK(fixture.resume().reason == Reason::succeeded);
    CHECK(nodes_with<run::ApprovalRequested>(fixture) == Names{"A", "A"});
  }

  TEST_CASE("only the exit code 1 ends a hold, and then the node's gate is evaluated again") {
    RunnerFixture fixture;
    const base::CommandResult firing{0, "firing: DiskFull\nmore"};
    hold_after(fixture,
               "B/wait",
               {firing,
                firing,
                base::CommandResult{2, ""},
                base::CommandResult{127, "not found"},
                base::CommandResult{137, ""},
                base::Error(base::ErrorCode::timeout, "late")});
    CHECK(fixture.upgrade().reason == Reason::succeeded);
    CHECK(nodes_with<run::HoldStarted>(fixture) == Names(5, "B"));  // once for each reason
    CHECK(nodes_with<run::HoldEnded>(fixture) == Names{"B"});
    CHECK(std::ranges::count(fixture.started_steps(), "A/wait") == 1);
    CHECK(std::ranges::count(fixture.started_steps(), "B/wait") == 2);
    const auto events = fixture.events();
    const auto first = std::ranges::find_if(events, &run::Event::is<run::HoldStarted>);
    CHECK(first->text.ends_with(": firing: DiskFull"));
  }

  TEST_CASE("a node is not stopped if the cluster has become unhealthy during a hold") {
    RunnerFixture fixture;
    hold_after(fixture, "B/wait", {base::CommandResult{0, ""}});
    fixture.when_waiting = [&](const std::string&) {
      if (!nodes_with<run::HoldEnded>(fixture).empty()) fixture.failing_gates = {"B/wait"};
    };
    CHECK(fixture.upgrade().reason == Reason::step_failed);
    CHECK_FALSE(std::ranges::contains(fixture.started_steps(), "B/move-clients"));
  }

  TEST_CASE("a node in progress, a recovery and a rollback are never held") {
    RunnerFixture fixture;
    fixture.options.controls.approve = run::Approve::each_node;
    approve_after(fixture, {});
    hold_after(
        fixture, "B/move-clients", std::vector<CommandOutcome>(100, base::CommandResult{0, ""}));
    fixture.failing_gates = {"B/restart-node"};
    CHECK(fixture.upgrade().reason == Reason::step_failed);
    CHECK(fixture.handle_request(run::ControlRequest::rollback).reason == Reason::rolled_back);
    CHECK(nodes_with<run::HoldStarted>(fixture).empty());
    CHECK(nodes_with<run::ApprovalRequested>(fixture) == Names{"A"});
  }
}
