// SPDX-License-Identifier: Apache-2.0
#include "run/node_leases.h"

#include "tests/run/runner_fixture.h"

#include <doctest/doctest.h>

using Holder = run::NodeLeases::Holder;
using run::Reason;
using runner_fixture::RunnerFixture;

TEST_SUITE_BEGIN("run: node leases");

TEST_CASE("a lease owner has a run and a process, and round-trips") {
  const run::LeaseOwner owner{.run = "20261124-demo-5c0f1e", .process = "4711.99", .host = "here"};
  const auto read = run::LeaseOwner::parse(owner.text());
  CHECK(read.run == owner.run);
  CHECK(read.process == owner.process);
  CHECK(run::LeaseOwner::parse("20261124-demo-5c0f1e").run == owner.run);
  CHECK(run::LeaseOwner::parse("20261124-demo-5c0f1e").process.empty());
}

TEST_CASE("no node is changed if another run holds a lease") {
  RunnerFixture fixture;
  fixture.executor("B").held =
      platform::Executor::Lease{.owner = "another",
                                .host = "there",
                                .expires = fixture.clock.wall() + std::chrono::minutes(5)};
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::locked);
  CHECK(fixture.servers["A"].starts.empty());
  CHECK(fixture.servers["C"].starts.empty());
  CHECK_FALSE(fixture.executor("A").held);
}

TEST_CASE("a cluster that another run is changing is reported as locked, not as unhealthy") {
  RunnerFixture fixture;
  fixture.failing_steps = {"cluster/preflight"};
  fixture.executor("B").held =
      platform::Executor::Lease{.owner = "another",
                                .host = "there",
                                .expires = fixture.clock.wall() + std::chrono::minutes(5)};
  const auto outcome = fixture.upgrade();
  CHECK(outcome.reason == Reason::locked);
  CHECK(outcome.text == "run another on there is changing these servers");

  RunnerFixture later;
  later.failing_steps = fixture.failing_steps;
  later.executor("B").held = fixture.executor("B").held;
  later.clock.advance(std::chrono::minutes(6));  // the lease has expired
  CHECK(later.upgrade().reason == Reason::not_ready);
}

TEST_CASE("the lease of a dead local run is taken over, a remote one only after its expiry") {
  RunnerFixture fixture;
  const auto expires = fixture.clock.wall() + std::chrono::minutes(5);
  fixture.executor("A").held =
      platform::Executor::Lease{.owner = "ours", .host = "here", .expires = expires};
  fixture.options.lease_owner_state = [](const std::string&) { return Holder::dead_and_resumable; };
  CHECK(fixture.upgrade().reason == Reason::succeeded);

  RunnerFixture later;
  later.executor("A").held =
      platform::Executor::Lease{.owner = "ours", .host = "there", .expires = expires};
  later.options.lease_owner_state = [](const std::string&) { return Holder::dead_and_resumable; };
  later.clock.advance(std::chrono::minutes(6));
  CHECK(later.upgrade().reason == Reason::succeeded);
}

TEST_CASE("a lease whose owner cannot be checked is taken over only on request") {
  struct Case {
    std::string host;
    Holder holder;
    bool may;
  };

  for (const auto& [host, holder, may] : {Case{"here", Holder::dead, true},
                                          Case{"there", Holder::alive, true},
                                          Case{"here", Holder::alive, false}}) {
    CAPTURE(host);
    for (const bool taken_over : {false, true}) {
      RunnerFixture fixture;
      fixture.executor("B").held =
          platform::Executor::Lease{.owner = "another",
                                    .host = host,
                                    .expires = fixture.clock.wall() + std::chrono::minutes(5)};
      fixture.options.lease_owner_state = [holder = holder](const std::string&) { return holder; };
      fixture.options.take_over = taken_over;
      const auto outcome = fixture.upgrade();
      CHECK(outcome.reason == (taken_over && may ? Reason::succeeded : Reason::locked));
      if (taken_over) continue;
      CHECK(fixture.servers["A"].starts.empty());
      CHECK((outcome.text.find("--take-over") != std::string::npos) == may);
    }
  }
}

TEST_CASE("a lease lost before a change stops the run") {
  RunnerFixture fixture;
  fixture.when_waiting = [&](const std::string& step) {
    if (step != "B/wait") return;
    fixture.executor("B").held =
        platform::Executor::Lease{.owner = "another",
                                  .host = "there",
                                  .expires = fixture.clock.wall() + std::chrono::minutes(5)};
  };
  CHECK(fixture.upgrade().reason == Reason::lease_lost);
  CHECK(fixture.servers["B"].starts.empty());
}

TEST_SUITE_END();
