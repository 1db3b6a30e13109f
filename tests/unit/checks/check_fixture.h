// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "checks/check_table.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_executor.h"
#include "tests/support/findings.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

// A healthy 2.9 cluster of A and B on fake hosts, and a plan for the real 2.10 release. A test
// changes one thing and looks at the findings:
//
//   CheckFixture before;
//   before.host("A").state.free_bytes = 0;
//   CHECK(support::problem_ids(before.findings()) == support::Ids{"disk-full"});
struct CheckFixture {
  support::TempDir dir;
  support::FakeCluster cluster{{"A", "B"}, "C"};
  support::FakeClock clock;
  plan::Plan plan = cluster.plan();
  playbook::Steps steps{.list = {make_step("add-temp-node", "C"), make_step("restart-node", "A")}};
  playbook::ReleaseChange release_change = playbook::ReleaseChange::any;
  platform::Executors executors;
  std::shared_ptr<std::vector<std::string>> calls = std::make_shared<std::vector<std::string>>();
  cluster::Poller poller{clock};  // polls no node, so every request to a server fails

  CheckFixture() {
    const auto real = support::Release::real("2.10");
    plan.release = {real.version, real.binary, ""};
    for (auto& node : plan.nodes) {
      cluster.change(node.name, [](auto& server) { server.version = "2.9.10"; });
      node.config = dir.file(node.name + ".conf", config_of(node));
      auto executor = std::make_unique<support::FakeExecutor>(node.name, calls);
      executor->run_foreign({node.client.port, node.route.port, node.monitor.port});
      executor->state.running->command = {"nats-server", "-c", node.config};
      executors[node.name] = std::move(executor);
    }
    executors["C"] = std::make_unique<support::FakeExecutor>("C", calls);
  }

  static playbook::Step make_step(const std::string& action, const std::string& node) {
    return {.id = node + "/" + action, .action = action, .node = node, .args = {}, .gate = {}};
  }

  // Returns the config that the server has loaded.
  static std::string config_of(const plan::Node& node) {
    return "server_name: " + node.name + "\nlisten: \"" + node.client.text() +
           "\"\ncluster { name: demo, port: " + std::to_string(node.route.port) +
           " }\njetstream: enabled\naccounts { APP { jetstream: enabled } }\n";
  }

  support::FakeExecutor& host(const std::string& node) {
    return static_cast<support::FakeExecutor&>(*executors[node]);
  }

  // Returns the findings of one check, or by default of all checks before a run.
  findings::Findings findings(
      const std::function<findings::Findings(const checks::Input&)>& check = checks::run_checks) {
    std::vector<const plan::Node*> nodes;
    std::map<std::string, base::Result<platform::Facts>> hosts;
    for (const auto& node : plan.nodes) {
      nodes.push_back(&node);
      hosts.emplace(node.name, executors.at(node.name)->facts());
    }
    return check({.phase = checks::CheckPhase::before_run,
                  .plan = plan,
                  .steps = steps,
                  .release_change = release_change,
                  .nodes = nodes,
                  .now = cluster.snapshot(clock.now()),
                  .before = {},
                  .configs = config::read_server_configs(nodes),
                  .hosts = hosts,
                  .executors = executors,
                  .poller = &poller});
  }
};
