// SPDX-License-Identifier: Apache-2.0
#include "playbook/forecast.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_SUITE("playbook: forecast") {
  using enum playbook::DrainMethod;

  TEST_CASE("drain time is the grace period plus a delay per client, or zero without clients") {
    const plan::Policy::Drain drain{.duration = 30s, .grace = 10s};
    CHECK(playbook::drain_time(drain, lame_duck_mode, 0) == 0s);
    CHECK(playbook::drain_time(drain, lame_duck_mode, 1) == 10s);
    CHECK(playbook::drain_time(drain, lame_duck_mode, 9) ==
          15s);  // eight pauses of at most one second
    CHECK(playbook::drain_time(drain, lame_duck_mode, 20000) > 22s);
    CHECK(playbook::drain_time(drain, lame_duck_mode, 20000) < 30s);
  }

  TEST_CASE("a server without clients drains immediately, except for probe clients") {
    plan::Plan plan;
    plan.policy.drain = {.duration = 30s, .grace = 10s};
    plan.nodes = {{.name = "A"}, {.name = "B"}};
    playbook::Steps steps;
    steps.list = {{.id = "A/restart-node", .action = "restart-node", .node = "A"}};
    const plan::ClusterView view{{{"A", {.reachable = true}}, {"B", {.reachable = true}}}};
    CHECK(playbook::forecast(plan, steps, view).total == steps.list.front().type().duration);
    plan.probe.emplace();
    CHECK(playbook::forecast(plan, steps, view).total > 10s);
  }

  TEST_CASE("the clients of a server are drained once, in batches if natsctl can disconnect them") {
    plan::Plan plan;
    plan.nodes = {{.name = "A"}, {.name = "B"}};
    playbook::Steps steps;
    steps.list = {{.id = "A/move-clients", .action = "move-clients", .node = "A"},
                  {.id = "A/restart-node", .action = "restart-node", .node = "A"}};
    const plan::NodeView server{.reachable = true, .version = "2.10.27", .clients = 20};
    const plan::ClusterView view{{{"A", server}, {"B", server}}};
    const auto without_access = playbook::forecast(plan, steps, view);
    CHECK(without_access.drains.at("A") == lame_duck_mode);
    CHECK(without_access.durations.at("A/move-clients") == 0s);
    CHECK(without_access.durations.at("A/restart-node") > 10s);

    plan.system_auth.emplace();
    const auto with_access = playbook::forecast(plan, steps, view);
    CHECK(with_access.drains.at("A") == batches);
    CHECK(with_access.durations.at("A/move-clients") > 1s);
    CHECK(with_access.durations.at("A/restart-node") < 1s);
  }

  TEST_CASE("the forecast grows with the groups, the stores and the platform") {
    plan::Plan plan;
    plan.nodes = {{.name = "A"}};
    playbook::Steps steps;
    steps.list = {{.id = "cluster/backup-streams", .action = "backup-streams", .node = ""},
                  {.id = "cluster/verify-content", .action = "verify-content", .node = ""},
                  {.id = "A/move-clients", .action = "move-clients", .node = "A"},
                  {.id = "A/restart-node", .action = "restart-node", .node = "A"}};
    plan::ClusterView view{{{"A", {.reachable = true, .jetstream = true}}}};
    auto previous = playbook::forecast(plan, steps, view).total;
    const auto growth = [&] {
      const auto total = playbook::forecast(plan, steps, view).total;
      return total - std::exchange(previous, total);
    };
    view.nodes["A"].groups = 2'000;
    CHECK(growth() > 3s);
    view.nodes["A"].version = "2.15.1";
    CHECK(growth() > 15s);
    view.nodes["A"].streams = 2'000;  // only consumers are slow to shut down
    CHECK(growth() < -15s);
    view.nodes["A"].stored = 100'000'000'000;
    CHECK(growth() > 3s);
    view.verified_replicas = 1'200;
    CHECK(growth() > 3s);
    view.verified_messages = 1'000'000;
    CHECK(growth() > 3s);
    view.stream_bytes = 1'000'000'000;
    CHECK(growth() > 3s);
    view.nodes["A"].restart_time = 15s;
    CHECK(growth() == 15s);
  }

  TEST_CASE("a batched drain takes as long as in rehearsals, and has prerequisites") {
    const plan::Policy::Drain drain{.duration = 30s, .grace = 10s};
    CHECK(playbook::drain_time(drain, batches, 0) == 0s);
    for (const auto& [clients, measured] : {std::pair(38, 2800ms), {438, 5400ms}, {994, 6500ms}})
      CHECK(std::chrono::abs(playbook::drain_time(drain, batches, clients) - measured) <
            measured / 5);
    CHECK(playbook::drain_time(drain, batches, 20000) == drain.duration);

    CHECK_FALSE(playbook::can_drain_in_batches(drain, false, "2.10.27"));
    CHECK(playbook::can_drain_in_batches(drain, true, "2.10.27"));
    CHECK_FALSE(playbook::can_drain_in_batches(drain, true, "2.9.25"));
    CHECK_FALSE(playbook::can_drain_in_batches(drain, true, ""));
    CHECK(playbook::drain_time(drain, batches, 100) <
          playbook::drain_time(drain, lame_duck_mode, 100));
    auto steady = drain;
    steady.adaptive = false;
    CHECK_FALSE(playbook::can_drain_in_batches(steady, true, "2.10.27"));
  }
}
