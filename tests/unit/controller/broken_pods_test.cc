// SPDX-License-Identifier: Apache-2.0
#include "commands/operations/recovery_restart.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_executor.h"

#include <doctest/doctest.h>

TEST_SUITE("controller: broken Pods") {
  TEST_CASE("an outdated Pod that is not ready is replaced, unless it is recovering its store") {
    for (const bool is_recovering : {false, true}) {
      CAPTURE(is_recovering);
      support::FakeCluster cluster({"A"});
      cluster.change("A", [&](support::FakeServer& server) {
        server.healthy = false;
        server.jsz.emplace();
        if (is_recovering) server.health_error += ": route";
      });
      cluster.serve();
      const commands::Settings settings;
      commands::Session session(settings, cluster.plan());
      session.source.playbook = session.plan.policy.playbook = "restart";
      session.plan.release.version = cluster.state_of("A").version;
      session.plan.nodes.front().executor.type = "kubernetes";
      auto pod = std::make_unique<support::FakeExecutor>(
          "A", std::make_shared<std::vector<std::string>>());
      pod->run_foreign({});
      pod->state.is_outdated = true;
      pod->state.is_ready = false;
      session.executors["A"] = std::move(pod);

      const auto review =
          commands::review_recovery_restart(session, *commands::load_playbook(session));
      REQUIRE(review.has_value() != is_recovering);
      if (!review) continue;
      CHECK(playbook::has_effect(review->preview.steps, playbook::Effect::stages_release));
      CHECK(playbook::has_effect(review->preview.steps, playbook::Effect::restarts_server));
    }
  }
}
