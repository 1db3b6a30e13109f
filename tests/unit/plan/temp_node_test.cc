// SPDX-License-Identifier: Apache-2.0
#include "plan/temp_node.h"

#include "tests/support/plan_fixture.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

std::string place_on(const std::string& host, int number) {
  return fmt::format(
      "client: {0}:422{1}, route: {0}:622{1}, monitor: {0}:822{1}, "
      "executor: {{ type: ssh, host: {0}, dir: /srv/nats/{1} }}",
      host,
      number);
}

// Returns the temporary node after `leaving` has left. A runs on h1, and B and D on h2.
plan::TempNode temp_node_without(const std::string& leaving, const std::string& settings) {
  const auto answer = plan_test::read(fmt::format(
      "apiVersion: natsctl/v1\nkind: ClusterPlan\ncluster: demo\nrelease: {{ version: 2.15.1 }}\n"
      "nodes: [ {{ name: A, {} }}, {{ name: B, {} }}, {{ name: D, {} }} ]\ntemp_node: {{ {} }}\n",
      place_on("h1", 1),
      place_on("h2", 2),
      place_on("h2", 3),
      settings));
  REQUIRE_MESSAGE(answer.plan, answer.problems);
  auto plan = *answer.plan;
  const auto node = *plan.find(leaving);
  std::erase(plan.nodes, node);
  plan::detach_temp_node(plan, node);
  return *plan.temp_node;
}

}  // namespace

TEST_SUITE("plan: temporary node") {
  TEST_CASE("the temporary node keeps the plan's addresses if its host still has a member") {
    const auto temp = temp_node_without("B", "copy_from: B, " + place_on("h2", 9));
    CHECK(temp.copy_from == "D");
    CHECK(temp.node.client.text() == "h2:4229");
    CHECK(temp.node.route.text() == "h2:6229");
    CHECK(temp.node.executor.dir == "/srv/nats/9");
  }

  TEST_CASE("the temporary node stays on a host of its own when the copied server leaves") {
    const auto temp = temp_node_without("A", place_on("spare", 9));
    CHECK(temp.copy_from == "B");
    CHECK(temp.node.client.text() == "spare:4229");
    CHECK(temp.node.executor.host == "spare");
  }

  TEST_CASE("the temporary node moves off a host that leaves with the copied server") {
    for (const auto& settings : {place_on("h1", 9), std::string("use: auto")}) {
      const auto temp = temp_node_without("A", settings);
      CHECK(temp.copy_from == "B");
      CHECK(temp.node.client.text() == "h2:4322");
      CHECK(temp.node.executor.host == "h2");
    }
  }

  TEST_CASE("the temporary node is unchanged when another server leaves") {
    const auto temp = temp_node_without("B", place_on("h1", 9));
    CHECK(temp.copy_from == "A");
    CHECK(temp.node.client.text() == "h1:4229");
  }
}
