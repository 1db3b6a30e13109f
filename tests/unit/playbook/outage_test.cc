// SPDX-License-Identifier: Apache-2.0
#include "playbook/outage.h"

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;

// Returns whether the restart of a process without clients is expected to be short.
bool has_short_outage(const std::function<void(plan::NodeView&)>& change) {
  plan::Plan plan;
  plan.nodes = {{.name = "A"}};
  plan::ClusterView view{{{"A", {.version = "2.12.15", .jetstream = true, .downtime = 0s}}}};
  change(view.nodes["A"]);
  return playbook::find_short_outages(plan, {}, view).contains("A");
}

}  // namespace

TEST_SUITE("playbook: outage") {
  // With 300 accounts, up to 450 of the 750 groups were on one server, and were back in about 2 s.
  TEST_CASE("the outage is short with hundreds of groups on a server, and long with thousands") {
    CHECK(has_short_outage([](auto& server) { server.groups = 450; }));
    CHECK_FALSE(has_short_outage([](auto& server) { server.groups = 2'000; }));
  }

  TEST_CASE("the outage is long if the store is large, or if the downtime has no bound") {
    CHECK(has_short_outage([](auto& server) { server.stored = 1'000'000'000; }));
    CHECK_FALSE(has_short_outage([](auto& server) { server.stored = 500'000'000'000; }));
    CHECK_FALSE(has_short_outage([](auto& server) { server.downtime.reset(); }));
  }
}
