// SPDX-License-Identifier: Apache-2.0
#include "upgrade/broken_pods.h"

#include "base/contains.h"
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
      const upgrade::Settings settings;
      upgrade::Session session(settings, cluster.plan());
      session.plan.release.version = cluster.state_of("A").version;
      session.plan.nodes.front().executor.type = "kubernetes";
      const auto calls = std::make_shared<std::vector<std::string>>();
      auto pod = std::make_unique<support::FakeExecutor>("A", calls);
      pod->run_foreign({});
      pod->state.is_outdated = true;
      pod->state.is_ready = false;
      pod->on_signal = [&](platform::Signal) {
        cluster.change("A", [](support::FakeServer& server) { server.healthy = true; });
      };
      session.executors["A"] = std::move(pod);
      playbook::Playbook restart;
      restart.name = "restart";
      CHECK(upgrade::replace_broken_pods(session, restart, true) == run::kSuccess);
      CHECK(base::contains(*calls, "A signal lame_duck") != is_recovering);
    }
  }
}
