// SPDX-License-Identifier: Apache-2.0
#include "checks/cluster_checks.h"
#include "tests/unit/checks/check_fixture.h"

#include <doctest/doctest.h>

using support::finds;
using support::Ids;
using support::problem_ids;

TEST_SUITE("checks: cluster") {
  TEST_CASE_FIXTURE(CheckFixture, "a healthy cluster has no findings") {
    CHECK(findings(checks::check_cluster).empty());
  }

  TEST_CASE_FIXTURE(CheckFixture, "a server that is down is one finding, without missing routes") {
    SUBCASE("with a monitoring port") {}
    SUBCASE("through the system account") {
      plan.nodes[0].monitor = {};
    }
    cluster.change("A", [](auto& a) { a.up = false; });
    const auto found = findings(checks::check_cluster);
    CHECK(problem_ids(found) == Ids{"server-unreachable"});
    CHECK(finds(found, "server-unreachable", "A"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "missing routes and a failing health check are errors") {
    cluster.change("B", [](auto& b) { b.cut_off = {"A"}; });
    CHECK(finds(findings(checks::check_cluster), "missing-routes", "B"));
    cluster.change("B", [](auto& b) { b.healthy = false; });
    CHECK(finds(findings(checks::check_cluster), "server-unhealthy", "B"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "an expired account is a risk for that account, not an error") {
    cluster.change("B", [](auto& b) {
      b.healthy = false;
      b.health_error = R"(JetStream can not lookup account "TRIAL": account expired)";
    });
    const auto found = findings(checks::check_cluster);
    CHECK(problem_ids(found) == Ids{"account-unhealthy"});
    CHECK(findings::blocking(found, {{"account-unhealthy:TRIAL"}}).empty());
  }

  TEST_CASE_FIXTURE(CheckFixture, "each node must be the server that the plan describes") {
    SUBCASE("another cluster") {
      cluster.change("B", [](auto& b) { b.cluster = "other"; });
    }
    SUBCASE("the name of another node") {
      cluster.change("B", [](auto& b) { b.name = "A"; });
      CHECK(finds(findings(checks::check_cluster), "duplicate-server-name", "B"));
    }
    SUBCASE("the same server as another node") {
      cluster.change("B", [](auto& b) { b.id = "A-1"; });
    }
    CHECK(finds(findings(checks::check_cluster), "wrong-server", "B"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "a generated cluster name is noted") {
    for (const auto* node : {"A", "B"})
      cluster.change(node, [](auto& server) { server.cluster = "nJ8GUjxW33OFK3ZuuJkVCY"; });
    CHECK(finds(findings(checks::check_cluster), "generated-cluster-name"));
  }

  TEST_CASE_FIXTURE(CheckFixture,
                    "servers with different generated names are one cluster if they have a route") {
    plan.cluster.clear();
    cluster.change("A", [](auto& a) { a.cluster = "nJ8GUjxW33OFK3ZuuJkVCY"; });
    cluster.change("B", [](auto& b) { b.cluster = "t9S8UjxW33OFK3ZuuJkVCY"; });
    CHECK_FALSE(finds(findings(checks::check_cluster), "wrong-server"));
    cluster.change("A", [](auto& a) { a.cut_off = {"B"}; });
    cluster.change("B", [](auto& b) { b.cut_off = {"A"}; });
    CHECK(finds(findings(checks::check_cluster), "wrong-server"));
  }

  TEST_CASE_FIXTURE(CheckFixture, "insufficient capacity for the clients of a server is noted") {
    cluster.change("A", [](auto& a) { a.clients = {"one", "two"}; });
    cluster.change("B", [](auto& b) { b.max_connections = 1; });
    CHECK(finds(findings(checks::check_cluster), "client-capacity", "A"));
    cluster.change("B", [](auto& b) { b.max_connections = 2; });
    CHECK_FALSE(finds(findings(checks::check_cluster), "client-capacity"));
  }

  TEST_CASE_FIXTURE(CheckFixture,
                    "disabled advertising is reported only if a temporary node is used") {
    cluster.change("A", [](auto& a) { a.advertises = false; });
    CHECK(finds(findings(checks::check_cluster), "temp-node-not-advertised", "A"));
    steps.list.clear();  // as with `use: auto` if no server advertises
    CHECK(problem_ids(findings(checks::check_cluster)).empty());
  }

  TEST_CASE_FIXTURE(CheckFixture, "a single server is a risk unless a temporary node joins it") {
    plan.nodes.pop_back();
    cluster.change("B", [](auto& b) { b.up = false; });
    CHECK_FALSE(finds(findings(checks::check_cluster), "single-server"));
    plan.temp_node.reset();
    plan.policy.accept.add("single-server");  // an accepted risk is still reported
    CHECK(finds(findings(checks::check_cluster), "single-server", "A"));
  }
}
