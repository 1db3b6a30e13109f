// SPDX-License-Identifier: Apache-2.0
#include "cluster/server_status.h"

#include "cluster/client_library.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

TEST_CASE("the status of a server has the groups that it leads, and the lag of their replicas") {
  support::FakeCluster servers{{"A", "B", "D"}, "C"};
  CHECK_FALSE(cluster::server_statuses(servers.snapshot({})).at("A").leadership);
  support::FakeJetStream jetstream;
  jetstream.meta_leader = "B";
  jetstream.streams.front().consumers = {{.leader = "B"}};
  jetstream.show(servers, [](const std::string& node, nats::Jsz& jsz) {
    if (node != "D") support::stream_peer(jsz, "ORDERS", "D").lag = 12;
  });
  const auto statuses = cluster::server_statuses(servers.snapshot({}));
  CHECK(statuses.at("A").leadership == cluster::Leadership{.groups = 1, .lag = 12});
  CHECK(statuses.at("B").leadership == cluster::Leadership{.of_meta_group = true, .groups = 1});
  CHECK(statuses.at("D").leadership == cluster::Leadership{});
}

TEST_CASE("natsctl's own connections are not counted as clients") {
  support::FakeCluster servers{{"A", "B"}, "C"};
  servers.change("A", [](support::FakeServer& server) {
    server.clients = {"orders", cluster::kSystemClientName, cluster::kRequestClientName};
  });
  CHECK(cluster::server_statuses(servers.snapshot({})).at("A").clients == 1);
}
