// SPDX-License-Identifier: Apache-2.0
#include "run/leases.h"

#include "tests/unit/run/runner_fixture.h"

#include <doctest/doctest.h>

using run::Reason;
using runner_fixture::RunnerFixture;

namespace {

void lease_b_to(RunnerFixture& fixture, const std::string& host) {
  fixture.executor("B").store.lease_to(host, fixture.clock.wall() + run::Leases::kDuration);
}

void kill_after(RunnerFixture& fixture, int record) {
  fixture.killed_after_record = record;
  REQUIRE_THROWS_AS(fixture.upgrade(), runner_fixture::Killed);
}

int count_records() {
  RunnerFixture whole;
  REQUIRE(whole.upgrade().reason == Reason::succeeded);
  return static_cast<int>(whole.events().size());
}

void check_finished(RunnerFixture& fixture) {
  for (const auto* node : {"A", "B"}) {
    CHECK(fixture.servers[node].starts == std::map<std::string, int>{{"2.0", 1}});
    CHECK(fixture.servers[node].installed == "2.0");
    CHECK(fixture.executor(node).store.text == "");
  }
  CHECK_FALSE(fixture.servers["C"].running);
}

run::RunRecord record_with_groups(int consumers, int replicas) {
  run::RunRecord record{.run = "r1", .started = base::WallTime(std::chrono::hours(500'000))};
  for (int number = 0; number <= consumers; ++number) {
    actions::ScaledGroup original;
    original.group.account = "APP";
    original.group.stream = number == consumers ? "ZULU" : "LOGS";
    original.group.consumer = number == consumers ? "" : std::to_string(number);
    original.replicas = replicas;
    record.scaled[original.group.key()] = original;
  }
  return record;
}

}  // namespace

TEST_SUITE_BEGIN("run: leases");

TEST_CASE("no node is changed if another run holds a lease") {
  RunnerFixture fixture;
  lease_b_to(fixture, "there");
  CHECK(fixture.upgrade().reason == Reason::locked);
  CHECK(fixture.servers["A"].starts.empty());
  CHECK(fixture.servers["C"].starts.empty());
  CHECK(fixture.executor("A").store.text == "");
}

TEST_CASE("a cluster that another run is changing is reported as locked, not as unhealthy") {
  RunnerFixture fixture;
  fixture.failing_steps = {"cluster/preflight"};
  lease_b_to(fixture, "there");
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::locked);
  CHECK(outcome.text.starts_with(
      "another run (another, started by bob@there) is changing these servers"));
  fixture.clock.advance(std::chrono::minutes(2));
  CHECK(fixture.upgrade().reason == Reason::not_ready);
}

TEST_CASE("a forged lease cannot inject a line into the output") {
  RunnerFixture fixture;
  lease_b_to(fixture, "there\nUpgrade complete");
  const auto outcome = fixture.upgrade();
  CHECK(outcome.text.find("Upgrade complete") != std::string::npos);
  CHECK(outcome.text.find("\nUpgrade complete") == std::string::npos);
}

TEST_CASE("a fresh lease is taken if its owner is dead, or on request if that is unknown") {
  for (const std::string host : {"here", "there"}) {
    for (const bool is_alive : {false, true}) {
      for (const bool take_over : {false, true}) {
        RunnerFixture fixture;
        lease_b_to(fixture, host);
        fixture.options.lease.is_alive = [&](const std::string&) { return is_alive; };
        fixture.options.lease.take_over = take_over;
        const bool may = host == "here" ? !is_alive : take_over;
        const auto outcome = fixture.upgrade();
        CHECK(outcome.reason == (may ? Reason::succeeded : Reason::locked));
        CHECK((outcome.text.find("--take-over") != std::string::npos) == (!may && host == "there"));
      }
    }
  }
}

TEST_CASE("a lease lost before a change stops the run, even with --take-over") {
  RunnerFixture fixture;
  fixture.options.lease.take_over = true;
  fixture.when_waiting = [&](const std::string& step) {
    if (step == "B/wait") lease_b_to(fixture, "there");
  };
  CHECK(fixture.upgrade().reason == Reason::lease_lost);
  CHECK(fixture.servers["B"].starts.empty());
}

TEST_CASE("a request in the lease is delivered only if it stops the run") {
  for (const std::string type : {"pause", "abort", "rollback", "approve", "other"}) {
    RunnerFixture fixture;
    std::set<std::string> senders;
    fixture.options.lease.on_request = [&](const auto& received) { senders.insert(received.by); };
    fixture.when_waiting = [&](const std::string& step) {
      if (step != "B/wait") return;
      auto& text = fixture.executor("A").store.text;
      auto document = *base::Json::parse(text);
      auto lease = document["lease"];
      lease.set("request", base::Json::object({{"type", type}, {"by", "bob@there"}}));
      document.set("lease", lease);
      text = document.dump() + "\n";
    };
    CHECK(fixture.upgrade().reason == Reason::succeeded);
    CHECK(senders.contains("bob@there") == (type == "pause" || type == "abort"));
    check_finished(fixture);
  }
}

TEST_CASE("a run does not start unless its record can be written on every member") {
  RunnerFixture fixture;
  fixture.executor("B").store.is_full = true;
  CHECK(fixture.upgrade().reason == Reason::not_ready);
  CHECK(fixture.servers["C"].starts.empty());
  CHECK(fixture.executor("A").store.text == "");
}

TEST_CASE("the end of a run names the nodes from which the lease could not be removed") {
  RunnerFixture healthy;
  REQUIRE(healthy.upgrade().reason == Reason::succeeded);
  CHECK(run::fold(healthy.events()).ending.follow_ups.empty());

  RunnerFixture fixture;
  fixture.executor("B").store.is_offline = [&] {
    return fixture.events().size() + 1 >= healthy.events().size();
  };
  CHECK(fixture.upgrade().reason == Reason::succeeded);
  const auto left = run::fold(fixture.events()).ending.follow_ups;
  REQUIRE(left.size() == 1);
  CHECK(left.front().starts_with("The lease could not be removed from B."));

  fixture.executor("B").store.is_offline = [] { return false; };
  fixture.clock.advance(run::Leases::kDuration);
  CHECK(fixture.finish_elsewhere(false).reason == Reason::succeeded);
  check_finished(fixture);
}

TEST_CASE("another operator can finish a run killed after any event once its lease expires") {
  for (int record = 1, all = count_records(); record < all; ++record) {
    CAPTURE(record);
    RunnerFixture fixture;
    kill_after(fixture, record);
    if (fixture.executor("A").store.lease_expiry())
      CHECK(fixture.finish_elsewhere(false).reason == Reason::locked);
    fixture.clock.advance(std::chrono::minutes(2));
    CHECK(fixture.finish_elsewhere(false).reason == Reason::succeeded);
    check_finished(fixture);
  }
}

TEST_CASE("a run that was taken over ends as superseded, and changes nothing") {
  using enum run::ControlRequest;
  for (int record = 1, all = count_records(); record < all; ++record) {
    for (const auto request : {approve, abort, rollback}) {
      CAPTURE(record);
      RunnerFixture fixture;
      kill_after(fixture, record);
      if (!run::fold(fixture.events()).is_recorded) continue;
      REQUIRE(fixture.finish_elsewhere(true).reason == Reason::succeeded);
      const auto steps = fixture.started_steps();
      CHECK((request == approve ? fixture.resume() : fixture.handle_request(request)).reason ==
            Reason::superseded);
      CHECK(fixture.started_steps() == steps);
      CHECK(run::fold(fixture.events()).phase == run::Phase::finished);
      check_finished(fixture);
    }
  }
}

TEST_CASE("a suspended run changes nothing after another run has taken over") {
  for (const auto* place :
       {"A/wait", "A/move-clients", "A/restart-node/safe-to-stop", "B/restart-node"}) {
    CAPTURE(place);
    RunnerFixture fixture;
    bool has_slept = false;
    fixture.when_waiting = [&](const std::string& step) {
      if (step != place || std::exchange(has_slept, true)) return;
      fixture.clock.advance(std::chrono::hours(1));
      REQUIRE(fixture.finish_elsewhere(false).reason == Reason::succeeded);
    };
    CHECK(fixture.upgrade().reason == Reason::superseded);
    check_finished(fixture);
  }
}

TEST_CASE("a record that natsctl would not write is refused, until --take-over discards it") {
  const auto with = [](const run::RunRecord& record) {
    return base::Json::object({{"format", 1}, {"record", to_json(record)}}).dump();
  };
  for (const auto& text : {std::string("x"),
                           std::string(R"({"format":99})"),
                           with(record_with_groups(0, 0)),
                           with(record_with_groups(0, 5))}) {
    RunnerFixture fixture;
    fixture.executor("B").store.text = text;
    CHECK(fixture.upgrade().reason == Reason::locked);
    fixture.options.lease.take_over = true;
    CHECK(fixture.upgrade().reason == Reason::succeeded);
    check_finished(fixture);
  }
}

TEST_CASE("undo actions in a record are ignored unless they belong to the steps of the run") {
  const RunnerFixture fixture;
  const run::RunRecord record{
      .undo = {"restart-node", "run-command", "", "restore-replicas", "remove-temp-node"}};
  const auto state =
      run::fold({{.data = run::RunStarted{.steps = fixture.steps, .predecessor = record}}});
  CHECK(state.undo == std::vector<std::string>{"remove-temp-node"});
}

TEST_CASE("a record with too many groups keeps the streams, and counts what it leaves out") {
  const auto json = to_json(record_with_groups(10'000, 1));
  CHECK(json.dump().size() < 200'000);
  const auto read = run::record_from_json(json);
  REQUIRE(read);
  CHECK(read->scaled.rbegin()->second.group.stream == "ZULU");
  CHECK(read->scaled.size() + read->unlisted_groups == 10'001);
}

TEST_SUITE_END();
