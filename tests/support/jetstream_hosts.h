// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"
#include "cluster/io/poller.h"
#include "platform/executor.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_executor.h"
#include "tests/support/fake_jetstream.h"

// Fake hosts with the members A, B and D and JetStream; A is the meta leader.
struct JetStreamHosts {
  support::FakeCluster cluster{{"A", "B", "D"}};
  support::FakeClock clock{support::FakeClock::Waits::jump};
  cluster::Poller poller{clock};
  plan::Plan plan = cluster.plan();
  platform::Executors executors;
  std::shared_ptr<std::vector<std::string>> calls = std::make_shared<std::vector<std::string>>();

  JetStreamHosts() {
    support::FakeJetStream().show(cluster);
    cluster.serve();
    for (const auto& node : plan.nodes) {
      poller.add(node);
      auto executor = std::make_unique<support::FakeExecutor>(node.name, calls);
      executor->run_foreign({node.client.port});
      executors[node.name] = std::move(executor);
    }
  }

  support::FakeExecutor& host(const std::string& node) {
    return static_cast<support::FakeExecutor&>(*executors[node]);
  }
};
