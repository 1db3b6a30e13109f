// SPDX-License-Identifier: Apache-2.0
#include "cluster/raft_groups.h"

#include "cluster/lost_leader.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

struct CachedCluster {
  std::shared_ptr<cluster::RaftGroupCache> cache = std::make_shared<cluster::RaftGroupCache>();

  cluster::Snapshot poll(const std::string& leader) const {
    support::FakeCluster servers({"A", "B", "D"});
    support::FakeJetStream jetstream;
    jetstream.streams[0].leader = leader;
    jetstream.show(servers);
    auto snapshot = servers.snapshot(base::Time());
    snapshot.cache = cache;
    return snapshot;
  }
};

}  // namespace

TEST_SUITE("cluster: shared Raft groups") {
  TEST_CASE_FIXTURE(CachedCluster, "snapshots with the same samples share their groups") {
    const auto now = poll("A");
    const auto groups = cluster::shared_raft_groups(now);
    cluster::shared_raft_groups(poll("B"));
    auto with_temp_node = now;
    with_temp_node.nodes.try_emplace("C");
    CHECK(cluster::shared_raft_groups(with_temp_node) == groups);
  }

  TEST_CASE_FIXTURE(CachedCluster, "groups reflect their own snapshot, and outlive it") {
    const auto first = cluster::shared_raft_groups(poll("A"));
    for (const auto* leader : {"B", "D", "A", "B", "D"})
      CHECK(cluster::shared_raft_groups(poll(leader))->begin()->second.leader()->node == leader);
    CHECK(first->begin()->second.leader()->node == "A");
  }

  TEST_CASE_FIXTURE(CachedCluster,
                    "a leader is lost if it denies leading, but not if it is silent") {
    const auto has_lost_leader = [](const cluster::Snapshot& now) {
      return cluster::has_lost_leader(cluster::raft_groups(now).begin()->second);
    };
    auto now = poll("A");
    CHECK_FALSE(has_lost_leader(now));
    now.nodes.at("A").jetstream = poll("B").nodes.at("A").jetstream;
    CHECK(has_lost_leader(now));
    now.nodes.at("A").jetstream = nullptr;
    CHECK_FALSE(has_lost_leader(now));
  }

  TEST_CASE_FIXTURE(CachedCluster, "a server that stops responding has no replicas") {
    auto now = poll("A");
    REQUIRE(cluster::shared_raft_groups(now)->begin()->second.replica_on("D"));
    now.nodes.at("D").jetstream = nullptr;
    CHECK_FALSE(cluster::shared_raft_groups(now)->begin()->second.replica_on("D"));
  }

  TEST_CASE_FIXTURE(CachedCluster, "the cache releases old samples") {
    auto now = poll("A");
    const std::weak_ptr sample = now.nodes.at("A").jetstream;
    for (int i = 0; i < 20; ++i, now = poll("A"))
      cluster::shared_raft_groups(now);
    CHECK(sample.expired());
  }
}
