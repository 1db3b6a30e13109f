// SPDX-License-Identifier: Apache-2.0
#include "actions/action_table.h"
#include "cluster/snapshot_summary.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_run.h"
#include "tests/support/make_baseline.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

// Two upgraded servers, and the final verify step.
struct Upgraded {
  support::FakeCluster cluster{{"A", "B"}};
  plan::Plan plan = cluster.plan();
  base::Clock* const clock = &base::current_clock();
  cluster::Poller poller{*clock};
  cluster::Baseline before;
  std::map<std::string, std::unique_ptr<platform::Executor>> executors;

  Upgraded() {
    cluster.serve();
    for (const auto& node : plan.nodes)
      poller.add(node);
    before = support::make_baseline(plan, poller.fetch());
    for (const auto& node : plan.nodes)
      cluster.change(node.name, [&](auto& server) { server.restart(plan.release.version); });
  }

  base::Result<void> verify(const std::function<void()>& while_waiting) {
    const playbook::Step step{
        .id = "cluster/verify", .action = "verify", .node = {}, .args = {}, .gate = {}};
    support::FakeRun run{plan, step};
    actions::Context context{.plan = plan,
                             .step = step,
                             .before = before,
                             .executors = executors,
                             .poller = poller,
                             .clock = *clock,
                             .run = run,
                             .stop = {},
                             .run_id = "run-1"};
    run.while_waiting = while_waiting;
    return support::error_of(actions::find_action("verify")->apply(context));
  }

  void make_healthy(bool healthy) {
    cluster.change("B", [&](auto& server) { server.healthy = healthy; });
  }
};

}  // namespace

TEST_SUITE("actions: verify") {
  TEST_CASE("a good upgrade is verified although one sample was bad") {
    Upgraded upgraded;
    upgraded.make_healthy(false);
    const auto verified = upgraded.verify([&] { upgraded.make_healthy(true); });
    CHECK_MESSAGE(verified, (verified ? "" : verified.error().what));
  }

  TEST_CASE("verification fails if a condition stays unmet for the gate timeout") {
    Upgraded upgraded;
    upgraded.plan.policy.gates.timeout = 300ms;
    upgraded.make_healthy(false);
    const auto verified = upgraded.verify([] {});
    REQUIRE_FALSE(verified);
    CHECK(verified.error().what.starts_with("B is starting"));
  }
}
