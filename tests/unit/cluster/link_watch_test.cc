// SPDX-License-Identifier: Apache-2.0
#include "cluster/link_watch.h"

#include "tests/support/fake_cluster.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

struct LinkFixture {
  using Names = std::vector<std::string>;

  support::FakeCluster servers{{"A", "B"}};
  cluster::LinkWatch watch;

  Names with_gateways_on(const Names& connected, const std::string& id_of_a = "first") {
    auto now = servers.snapshot({});
    now.nodes.at("A").varz->server_id = id_of_a;
    for (auto& [node, sample] : now.nodes) {
      sample.varz->gateway = *base::Json::parse(R"({"gateways": [{"name": "west"}]})");
      sample.gatewayz = nats::Gatewayz{.name = "demo"};
      if (std::ranges::contains(connected, node)) sample.gatewayz->outbound["west"] = "W-1";
    }
    return watch.observe(now);
  }

  Names with_leafs_on(const Names& connected) {
    auto now = servers.snapshot({});
    for (auto& [node, sample] : now.nodes) {
      sample.varz->cluster.name = "store";
      sample.varz->leaf = *base::Json::parse(R"({"remotes": [{}]})");
      sample.varz->leafnodes = std::ranges::contains(connected, node) ? 1 : 0;
    }
    return watch.observe(now);
  }
};

}  // namespace

TEST_SUITE("cluster: link watch") {
  TEST_CASE_FIXTURE(LinkFixture, "a gateway is broken only if the same process had it before") {
    CHECK(with_gateways_on({}).empty());
    CHECK(with_gateways_on({"A", "B"}).empty());
    CHECK(with_gateways_on({"B"}) == Names{"A had no gateway to west"});
    CHECK(with_gateways_on({"B"}, "restarted").empty());
  }

  TEST_CASE_FIXTURE(LinkFixture, "a leaf cluster is cut off only if no server has a connection") {
    CHECK(with_leafs_on({"A", "B"}).empty());
    CHECK(with_leafs_on({"B"}).empty());
    CHECK(with_leafs_on({}) ==
          Names{"A had no leaf node connection", "B had no leaf node connection"});
  }
}
