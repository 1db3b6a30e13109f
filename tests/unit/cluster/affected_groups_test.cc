// SPDX-License-Identifier: Apache-2.0
#include "cluster/affected_groups.h"

#include "tests/support/fake_clock.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

TEST_SUITE("cluster: dependence") {
  TEST_CASE("a group loses quorum if two of its three servers stop together") {
    support::FakeCluster cluster{{"A", "B", "D"}, "C"};
    support::FakeJetStream jetstream;
    support::FakeClock clock;
    jetstream.show(cluster, [](const std::string&, nats::Jsz&) {});
    const auto now = cluster.snapshot(clock.now());
    CHECK(cluster::groups_without_quorum(now, {"A"}).empty());
    const auto groups = cluster::groups_without_quorum(now, {"A", "B"});
    CHECK(std::ranges::count(groups, "the meta group") == 1);
    CHECK(std::ranges::count(groups, "stream APP/ORDERS") == 1);
  }
}
