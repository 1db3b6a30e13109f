// SPDX-License-Identifier: Apache-2.0
#include "gates/conditions.h"
#include "playbook/compiler.h"
#include "playbook/forecast.h"
#include "playbook/playbook_reader.h"

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;
using playbook::Temp;

// Returns the clients of each member after an upgrade, in upgrade order.
std::vector<double> after_upgrade(const std::vector<int>& clients, Temp temp) {
  plan::Plan plan;
  plan.release.version = "2.10.29";
  plan.policy.rebalance = false;  // as in the runs that were measured
  plan.temp_node.emplace();
  plan.temp_node->node.name = "C";
  plan::ClusterView view;
  for (std::size_t i = 0; i < clients.size(); ++i) {
    const auto name = "N" + std::to_string(i + 1);
    plan.nodes.push_back({.name = name, .monitor = {"127.0.0.1", 8222}});
    view.nodes[name] = {
        .reachable = true, .version = "2.10.27", .clients = clients[i], .healthy = true};
  }
  base::Problems problems;
  auto playbook = playbook::load_playbook("temp-node", gates::condition_words(), problems);
  playbook->order = {"plan-order"};
  const auto forecast =
      playbook::forecast(plan, playbook::compile(plan, *playbook, view, temp), view);
  std::vector<double> left;
  for (const auto& node : plan.nodes)
    left.push_back(forecast.after.at(node.name));
  return left;
}

}  // namespace

TEST_SUITE("playbook: forecast") {
  // Measured on real clusters of three nats-servers with 25 clients. With a temporary node a single
  // run ended with 15, 5, 5 clients, and the mean of many runs is 12.4, 8.7, 3.8. Without one: 12,
  // 13, 0, and 15.6, 9.4, 0.
  TEST_CASE("the forecast for three members and 25 clients matches the average of real upgrades") {
    const auto with = after_upgrade({5, 10, 10}, Temp::with);
    CHECK(with[0] == doctest::Approx(12.4).epsilon(0.1));
    CHECK(with[1] == doctest::Approx(8.7).epsilon(0.1));
    CHECK(with[2] == doctest::Approx(3.8).epsilon(0.1));
    const auto without = after_upgrade({5, 10, 10}, Temp::without);
    CHECK(without[0] == doctest::Approx(15.6).epsilon(0.1));
    CHECK(without[1] == doctest::Approx(9.4).epsilon(0.1));
    CHECK(without[2] == doctest::Approx(0.0));
  }

  TEST_CASE("the forecast keeps the total number of clients") {
    for (const auto temp : {Temp::with, Temp::without}) {
      double sum = 0;
      for (const auto left : after_upgrade({17, 4, 90, 1}, temp))
        sum += left;
      CHECK(sum == doctest::Approx(112));
    }
    CHECK(after_upgrade({9}, Temp::without) == std::vector<double>{9});
  }

  TEST_CASE("drain time is the grace period plus a delay per client, or zero without clients") {
    const plan::Policy::Drain drain{.duration = 30s, .grace = 10s};
    CHECK(playbook::drain_time(drain, 0) == 0s);
    CHECK(playbook::drain_time(drain, 1) == 10s);
    CHECK(playbook::drain_time(drain, 9) == 15s);  // eight pauses of at most one second
    CHECK(playbook::drain_time(drain, 20000) > 22s);
    CHECK(playbook::drain_time(drain, 20000) < 30s);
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

  TEST_CASE("clients are rebalanced to the limit of the step, if natsctl can move them") {
    plan::Plan plan;
    plan.nodes = {{.name = "A"}, {.name = "B"}};
    playbook::Steps steps;
    steps.list = {{.id = "cluster/rebalance-clients", .action = "rebalance-clients", .node = {}}};
    const auto moved_of = [&](int clients) {
      const plan::ClusterView view{
          {{"A", {.reachable = true, .clients = clients}}, {"B", {.reachable = true}}}};
      return playbook::forecast(plan, steps, view).moved;
    };
    CHECK(moved_of(20) == 0);
    plan.system_auth.emplace();
    CHECK(moved_of(0) == 0);
    CHECK(moved_of(2) == 0);
    CHECK(moved_of(8) == 4);
    CHECK(moved_of(20) == 9);
    steps.list[0].args["max_over_mean"] = "2";
    CHECK(moved_of(20) == 0);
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
    CHECK(playbook::batched_drain_time(drain, 0) == 0s);
    for (const auto& [clients, measured] : {std::pair(38, 2800ms), {438, 5400ms}, {994, 6500ms}})
      CHECK(std::chrono::abs(playbook::batched_drain_time(drain, clients) - measured) <
            measured / 5);
    CHECK(playbook::batched_drain_time(drain, 20000) == drain.duration);

    CHECK_FALSE(playbook::can_drain_in_batches(drain, false, "2.10.27"));
    CHECK(playbook::can_drain_in_batches(drain, true, "2.10.27"));
    CHECK_FALSE(playbook::can_drain_in_batches(drain, true, "2.9.25"));
    CHECK_FALSE(playbook::can_drain_in_batches(drain, true, ""));
    CHECK(playbook::drain_time(drain, playbook::DrainMethod::batches, 100) <
          playbook::drain_time(drain, playbook::DrainMethod::lame_duck_mode, 100));
    auto steady = drain;
    steady.adaptive = false;
    CHECK_FALSE(playbook::can_drain_in_batches(steady, true, "2.10.27"));
  }
}
