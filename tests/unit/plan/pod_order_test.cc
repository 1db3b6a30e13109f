// SPDX-License-Identifier: Apache-2.0
#include "plan/pod_order.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

using Members = std::vector<std::string>;

// A member whose name has a dash is a Pod. `done` has the goal version, and is not sorted.
Members sorted_pods(Members members, const Members& done = {}) {
  plan::Plan plan;
  for (const auto& names : {members, done}) {
    for (const auto& name : names) {
      auto& node = plan.nodes.emplace_back();
      node.name = name;
      if (name.contains('-')) node.executor.pod = name;
    }
  }
  plan::sort_pods(
      members, plan, [&](const auto& name) { return std::ranges::contains(done, name); });
  return members;
}

}  // namespace

TEST_SUITE("plan: the order of Pods") {
  TEST_CASE("Pods leave their version from the highest ordinal down") {
    CHECK(sorted_pods({"nats-9", "nats-8", "nats-10"}) == Members{"nats-10", "nats-9", "nats-8"});
    CHECK(sorted_pods({"nats-0", "nats-1"}, {"nats-2"}) == Members{"nats-1", "nats-0"});
  }

  TEST_CASE("Pods return to the version of the first Pod from the lowest ordinal up") {
    CHECK(sorted_pods({"nats-2", "nats-1"}, {"nats-0"}) == Members{"nats-1", "nats-2"});
  }

  TEST_CASE("each StatefulSet keeps its positions, and other members their order") {
    CHECK(sorted_pods({"B", "east-0", "east-1", "A", "west-0", "west-1", "C"}) ==
          Members{"B", "east-1", "east-0", "A", "west-1", "west-0", "C"});
  }
}
