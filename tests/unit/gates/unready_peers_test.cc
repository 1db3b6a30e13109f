// SPDX-License-Identifier: Apache-2.0
#include "gates/unhealthy_assets.h"
#include "tests/support/fake_cluster.h"

#include <doctest/doctest.h>

TEST_SUITE("gates: unready peers") {
  TEST_CASE("a peer may be unready only for an accepted stream, and while another one is ready") {
    support::FakeCluster servers({"A", "B"});
    servers.change("A", [](auto& server) {
      server.healthy = false;
      server.health_error = "JetStream stream 'APP > ORDERS' is not current";
    });
    const auto now = servers.snapshot({});
    findings::Acceptances accepted;
    CHECK_FALSE(gates::can_ignore_unready_peers({{"A", false}, {"B", true}}, now, accepted));
    accepted.add("stream-unhealthy:APP/ORDERS");
    CHECK(gates::can_ignore_unready_peers({{"A", false}, {"B", true}}, now, accepted));
    CHECK_FALSE(gates::can_ignore_unready_peers({{"A", true}, {"B", false}}, now, accepted));
    CHECK_FALSE(gates::can_ignore_unready_peers({{"A", false}}, now, accepted));
  }
}
