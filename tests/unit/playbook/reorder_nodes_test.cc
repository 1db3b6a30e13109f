// SPDX-License-Identifier: Apache-2.0
#include "playbook/reorder_nodes.h"

#include <doctest/doctest.h>

namespace {

using Names = std::vector<std::string>;

// Returns the steps preflight, then check and start for A, B and D with a soak after A, then
// verify.
playbook::Steps upgrade(const Names& order = {"unhealthy-first", "meta-leader-last"}) {
  playbook::Steps steps;
  steps.order = order;
  const auto add = [&](const std::string& node, const std::string& action) {
    const auto place = node.empty() ? std::string("cluster") : node;
    steps.list.push_back({.id = place + "/" + action, .action = action, .node = node});
  };
  add("", "preflight");
  for (const std::string node : {"A", "B", "D"}) {
    add(node, "wait");
    add(node, "restart-node");
    if (node == "A") add("", "soak");
    steps.recovery[node] = {};
  }
  add("", "verify");
  return steps;
}

plan::ClusterView led_by(const std::string& leader) {
  plan::ClusterView view;
  for (const auto* node : {"A", "B", "D"})
    view.nodes[node].meta_leader = node == leader;
  return view;
}

Names ids(const std::vector<playbook::Step>& list) {
  Names result;
  for (const auto& step : list)
    result.push_back(step.id);
  return result;
}

}  // namespace

TEST_SUITE("playbook: reordering nodes") {
  TEST_CASE("the current meta leader becomes the last of the remaining nodes") {
    CHECK(playbook::reorder_remaining(upgrade(), {}, led_by("A")).value().nodes ==
          Names{"B", "D", "A"});
    CHECK(playbook::reorder_remaining(upgrade(), {"A"}, led_by("B")).value().nodes ==
          Names{"D", "B"});
    CHECK_FALSE(playbook::reorder_remaining(upgrade(), {"A"}, led_by("D")));
    CHECK_FALSE(playbook::reorder_remaining(upgrade(), {"A"}, led_by("A")));
    CHECK_FALSE(playbook::reorder_remaining(upgrade(), {}, led_by("none")));
  }

  TEST_CASE("Pods that change their version keep their order") {
    auto view = led_by("A");
    view.nodes["A"].has_template = true;
    CHECK_FALSE(playbook::reorder_remaining(upgrade(), {}, view));
  }

  TEST_CASE("the meta leader of a hub stays before the servers of its leaf cluster") {
    const auto steps = upgrade({"cluster-by-cluster", "meta-leader-last"});
    auto view = led_by("A");
    view.nodes["D"].cluster = "leaf";
    view.nodes["D"].meta_leader = true;
    CHECK(playbook::reorder_remaining(steps, {}, view).value().nodes == Names{"B", "A", "D"});
    CHECK_FALSE(playbook::reorder_remaining(steps, {"B"}, view));
  }

  TEST_CASE("an order without the meta leader criterion stays as compiled") {
    CHECK_FALSE(playbook::reorder_remaining(upgrade({"fewest-clients-first"}), {}, led_by("A")));
    CHECK_FALSE(
        playbook::reorder_remaining(upgrade({"plan-order", "meta-leader-last"}), {}, led_by("A")));
  }

  TEST_CASE("the member that has received the clients of a drained one is not next") {
    const auto steps = upgrade({"meta-leader-last", "fewest-clients-first"});
    plan::ClusterView view;
    view.nodes["B"] = {.clients = 60, .healthy = true};
    auto& other = view.nodes["D"] = {.clients = 30, .healthy = true};
    CHECK(playbook::reorder_remaining(steps, {"A"}, view).value().nodes == Names{"D", "B"});
    SUBCASE("unless the other one is the meta leader") {
      other.meta_leader = true;
    }
    SUBCASE("or in another cluster") {
      other.cluster = "west";
    }
    SUBCASE("or has almost as many") {
      other.clients = 57;
    }
    CHECK_FALSE(playbook::reorder_remaining(steps, {"A"}, view));
  }

  TEST_CASE("reordering moves nodes, but not the steps between them") {
    const auto steps = upgrade();
    CHECK(ids(playbook::apply_node_order(steps.list, {"B", "D", "A"})) == Names{"cluster/preflight",
                                                                                "B/wait",
                                                                                "B/restart-node",
                                                                                "cluster/soak",
                                                                                "D/wait",
                                                                                "D/restart-node",
                                                                                "A/wait",
                                                                                "A/restart-node",
                                                                                "cluster/verify"});
    CHECK(playbook::apply_node_order(steps.list, {}) == steps.list);
  }

  TEST_CASE("nodes whose steps are not contiguous are not reordered") {
    auto steps = upgrade();
    steps.list.push_back({.id = "A/wait-2", .action = "wait", .node = "A"});
    CHECK_FALSE(playbook::reorder_remaining(steps, {}, led_by("A")));
  }
}
