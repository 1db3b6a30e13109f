// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/event.h"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace web_test {

// A name that would end a script, open an element, and end a label of a metric.
inline constexpr const char* kHostileName = "</script><img src=x onerror=alert(1)>\"\\<!--";

// Returns the events of a successful upgrade of `count` servers, the first of which has kHostileName.
// Each of their ten steps takes 12 seconds and has one sample, so 100 servers take over three hours.
inline std::vector<run::Event> long_run(int count) {
  using namespace std::chrono_literals;
  run::RunStarted started{
      .command = "upgrade", .user = "alice@laptop", .cluster = "fleet", .release = "2.10.27"};
  run::ClusterSampled sample{.gaps = probe::Gaps{20ms, 30ms}};
  for (int number = 0; number < count; ++number) {
    const auto node = number == 0 ? kHostileName : fmt::format("nats-eu-west-{}", number);
    started.servers.push_back(node);
    sample.servers[node] = {.health = cluster::Health::healthy,
                            .version = "2.9.10",
                            .clients = 12'000,
                            .leadership = cluster::Leadership{.groups = 40}};
    for (const auto* action : {"wait",
                               "step-down",
                               "drain",
                               "move-clients",
                               "activate-release",
                               "restart-node",
                               "wait-for-reconnects",
                               "lead-work-queues",
                               "compare-interest"})
      started.steps.list.push_back({.id = node + "/" + action, .action = action, .node = node});
  }
  std::vector<run::Event> events;
  base::WallTime now{500'000h};
  const auto add = [&](run::Event event) {
    event.seq = events.size() + 1;
    event.time = now;
    event.run = "20270115-080000-fleet-5c0f1e";
    events.push_back(std::move(event));
  };
  add({.data = started});
  for (const auto& step : started.steps.list) {
    add({.step = step.id, .node = step.node, .data = run::StepStarted{step.type().changes()}});
    now += 12s;
    for (auto& [node, status] : sample.servers) {
      status.uptime += 12s;
      status.in_msgs += 1'200'000;
      status.out_msgs += 3'600'000;
      status.clients = 12'000 + (status.clients * 31 + std::ssize(events) + node.back()) % 900;
    }
    if (step.action == "restart-node") sample.servers[step.node].version = started.release;
    add({.data = sample});
    add({.step = step.id,
         .node = step.node,
         .text = "12000 of 12000 clients have reconnected",
         .data = run::StepFinished{}});
  }
  add({.text = "fleet runs 2.10.27 (was 2.9.10)",
       .data = run::RunFinished{{run::Reason::succeeded}}});
  return events;
}

}  // namespace web_test
