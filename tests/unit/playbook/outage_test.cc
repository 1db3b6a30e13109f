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

// A Pod of a cluster.
struct Member {
  Member() {
    plan.release.version = "2.15.4";
    plan.nodes = {{.name = "A"}};
  }

  plan::ShortOutages outages() const { return playbook::find_short_outages(plan, {}, view); }

  plan::Plan plan;
  plan::ClusterView view{{{"A", {.version = "2.14.11", .remotes = 2, .jetstream = true}}}};
};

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

  TEST_CASE_FIXTURE(Member, "an outage without a bound is expected only where scaling is unsafe") {
    CHECK(outages() == plan::ShortOutages{{"A", playbook::kOutageNotEstimated}});
    CHECK(playbook::is_outage_expected(outages(), "A"));
    SUBCASE("not from 2.15.3") {
      view.nodes["A"].version = "2.15.3";
    }
    SUBCASE("not if the operator chooses the streams") {
      plan.policy.jetstream.keep_online.emplace();
    }
    SUBCASE("not on a standalone server") {
      view.nodes["A"].remotes = 0;
    }
    CHECK(outages().empty());
  }

  TEST_CASE_FIXTURE(Member,
                    "where scaling is unsafe, a slow store is neither scaled nor expected") {
    view.nodes["A"].downtime = 0s;
    view.nodes["A"].subjects = 5'000'000;
    CHECK(outages().contains("A"));
    CHECK_FALSE(playbook::is_outage_expected(outages(), "A"));
  }
}
