// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/fault_kinds.h"

#include <set>

#include <doctest/doctest.h>

namespace {

plan::Plan plan_of(const std::vector<std::string>& names) {
  plan::Plan plan;
  for (const auto& name : names)
    plan.nodes.push_back({.name = name});
  return plan;
}

playbook::Steps steps_of(const plan::Plan& plan) {
  playbook::Steps steps;
  for (const auto& node : plan.nodes) {
    for (const auto* action : {"wait", "move-clients", "restart-node"})
      steps.list.push_back({.id = node.name + "/" + action, .action = action, .node = node.name});
  }
  return steps;
}

}  // namespace

TEST_SUITE_BEGIN("faults: selection");

TEST_CASE("a seed always selects the same faults, and all kinds occur") {
  const auto plan = plan_of({"A", "B", "C"});
  const auto steps = steps_of(plan);
  const auto reordered = steps_of(plan_of({"C", "A", "B"}));
  std::set<std::string> kinds;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const auto faults = faults::draw_faults(seed, plan, steps);
    CHECK(faults == faults::draw_faults(seed, plan, reordered));
    CHECK(!faults.empty());
    std::set<std::string> nodes;
    for (const auto& fault : faults) {
      kinds.insert(fault.kind);
      CHECK((fault.node.empty() || nodes.insert(fault.node).second));
    }
  }
  CHECK_FALSE(kinds.contains("gateways-stay-cut"));
  CHECK(kinds.size() == faults::fault_kinds().size() - 1);
}

TEST_CASE("the gateways of a super-cluster are cut, which is no server's fault") {
  auto plan = plan_of({"A", "B", "C", "D"});
  plan.nodes[2].cluster = plan.nodes[3].cluster = "west";
  std::set<std::string> victims;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    for (const auto& fault : faults::draw_faults(seed, plan, steps_of(plan))) {
      if (fault.kind == "gateways-stay-cut") victims.insert(fault.node);
    }
  }
  CHECK(victims == std::set<std::string>{""});
}

TEST_CASE("natsctl is also killed at the records within and between steps") {
  const auto plan = plan_of({"A", "B", "C"});
  std::set<std::size_t> distances;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    for (const auto& fault : faults::draw_faults(seed, plan, steps_of(plan))) {
      if (fault.kind == "natsctl-killed") distances.insert(fault.later_records);
    }
  }
  CHECK(distances.contains(0));
  CHECK(distances.size() > 2);
}

TEST_CASE("a fault never takes down the last running server of a cluster") {
  const auto plan = plan_of({"A", "B"});
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    for (const auto& fault : faults::draw_faults(seed, plan, steps_of(plan))) {
      const bool is_of_server = faults::find_kind(fault.kind).group == faults::Group::server;
      CHECK((!is_of_server || !fault.step.ends_with("/restart-node")));
    }
  }
}

TEST_SUITE_END();
