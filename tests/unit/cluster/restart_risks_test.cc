// SPDX-License-Identifier: Apache-2.0

#include "cluster/restart_risks.h"

#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

TEST_CASE("votes of servers before 2.10.10 are ignored only by 2.10.12 and later") {
  const auto are_ignored = [](const std::string& running, const std::string& target) {
    support::FakeCluster servers({"A", "B", "D"});
    support::FakeJetStream().show(servers);
    auto now = servers.snapshot({});
    for (auto& [node, sample] : now.nodes)
      sample.varz->version = running;
    auto plan = servers.plan();
    plan.release.version = target;
    return cluster::has_only_old_voters(plan, cluster::raft_groups(now).begin()->second, now);
  };
  CHECK(are_ignored("2.10.9", "2.10.12"));
  CHECK_FALSE(are_ignored("2.10.9", "2.10.11"));
  CHECK_FALSE(are_ignored("2.10.10", "2.10.12"));
}

TEST_CASE("a suggested --accept names every unhealthy stream, so that the others stay verified") {
  const auto suggestion = [](const findings::Kind& risk) {
    return findings::value_that_accepts({risk.id + ":APP/A", risk.id + ":APP/B"}, 1);
  };
  CHECK(suggestion(cluster::kStreamUnhealthy) == "stream-unhealthy:APP/A,stream-unhealthy:APP/B");
  CHECK(suggestion(cluster::kStreamOffline) == "stream-offline");
}
