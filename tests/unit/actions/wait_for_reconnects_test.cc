// SPDX-License-Identifier: Apache-2.0
#include "actions/action_table.h"
#include "actions/clients/reconnects.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_executor.h"
#include "tests/support/fake_run.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

namespace {

// The restart of A has disconnected three of six workers.
struct DisconnectedWorkers {
  support::FakeCluster cluster{{"A", "B"}};
  plan::Plan plan = cluster.plan();
  base::Clock* const real_clock = &base::current_clock();
  support::FakeClock clock{support::FakeClock::Waits::jump};
  cluster::Poller poller{*real_clock};
  cluster::Baseline before;
  platform::Executors executors;
  support::TempDir directory;
  playbook::Step step{.id = "A/wait-for-reconnects", .action = "wait-for-reconnects", .node = "A"};
  support::FakeRun run{plan, step};
  actions::Context context{.plan = plan,
                           .step = step,
                           .before = before,
                           .executors = executors,
                           .poller = poller,
                           .clock = clock,
                           .run = run,
                           .stop = {},
                           .run_id = "run-1",
                           .run_directory = directory / ""};

  DisconnectedWorkers() {
    connect("A", {"worker-1", "worker-2", "worker-3"});
    connect("B", {"worker-4", "worker-5", "worker-6"});
    cluster.serve();
    for (const auto& node : plan.nodes)
      poller.add(node);
    poller.refresh();
    REQUIRE(actions::expect_reconnects(context, "A"));
    connect("A", {});
  }

  void connect(const std::string& node, const std::vector<std::string>& clients) {
    cluster.change(node, [&](auto& server) { server.clients = clients; });
  }

  base::Result<void> wait() {
    return support::error_of(actions::find_action(step.action)->apply(context));
  }
};

}  // namespace

TEST_SUITE("actions: wait-for-reconnects") {
  TEST_CASE_FIXTURE(
      DisconnectedWorkers,
      "missing instances fail the step until they reconnect or the risk is accepted") {
    const auto waited = wait();
    REQUIRE_FALSE(waited);
    CHECK(waited.error().risks == std::vector<std::string>{"missing-clients:worker-*"});
    CHECK_FALSE(wait());
    SUBCASE("by a restart of the application") {
      connect("A", {"worker-7", "worker-8", "worker-9"});
    }
    SUBCASE("by acceptance") {
      plan.policy.accept.add_all(waited.error().risks);
    }
    CHECK(wait());
  }

  TEST_CASE_FIXTURE(DisconnectedWorkers,
                    "a missing client list is reported only if the server is still running") {
    auto executor =
        std::make_unique<support::FakeExecutor>("X", std::make_shared<std::vector<std::string>>());
    auto& host = *executor;
    executors["X"] = std::move(executor);
    const auto is_reported = [&] {
      return actions::load_expected_clients(context.run_directory)->unlisted_nodes().contains("X");
    };

    CHECK(actions::expect_reconnects(context, "X"));  // the poller cannot reach X
    CHECK_FALSE(is_reported());

    host.run_foreign({4222});
    host.fail["facts"] = "the host is unreachable";
    CHECK_FALSE(actions::expect_reconnects(context, "X"));
    CHECK_FALSE(is_reported());

    CHECK(actions::expect_reconnects(context, "X"));
    CHECK(is_reported());
  }

  TEST_CASE_FIXTURE(
      DisconnectedWorkers,
      "missing instances do not fail the step if they may be on an unmonitored server") {
    plan.excluded_servers = {"X"};
    CHECK(wait());
  }
}
