// SPDX-License-Identifier: Apache-2.0
#include "cluster/snapshot_summary.h"
#include "cluster/temp_node_access.h"
#include "config/read_config.h"
#include "config/temp_node_config.h"
#include "gates/conditions.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/make_baseline.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using gates::ConditionStatus;

// Members A and B and a temporary node C with current samples; the step belongs to A.
struct ConditionFixture {
  support::FakeCluster cluster{{"A", "B"}, "C"};
  support::FakeClock clock;
  plan::Plan plan = cluster.plan();
  playbook::Step step{
      .id = "A/step", .action = "restart-node", .node = "A", .args = {}, .gate = {}};
  cluster::Baseline before = support::make_baseline(plan, cluster.snapshot(clock.now()));
  bool temp_expected = false;
  std::vector<std::string> lost;      // nodes without a sample
  std::vector<std::string> outdated;  // nodes whose sample is a minute old

  void change(const std::string& name, const std::function<void(support::FakeServer&)>& how) {
    cluster.change(name, how);
  }

  void start_temp() {
    cluster.change("C", [](auto& c) { c.up = true; });
    temp_expected = true;
  }

  std::vector<gates::ConditionResult> evaluate(const std::string& condition) {
    auto now = cluster.snapshot(clock.now());
    for (const auto& name : lost)
      now.nodes.erase(name);
    for (const auto& name : outdated)
      now.nodes[name].taken -= 1min;
    return gates::evaluate({condition}, {plan, step, now, before, clock.now(), temp_expected});
  }

  bool is_met(const std::string& condition) { return gates::all_met(evaluate(condition)); }

  // Returns the first result that is not met.
  gates::ConditionResult unmet(const std::string& condition) {
    for (auto& result : evaluate(condition)) {
      if (result.status != ConditionStatus::met) return result;
    }
    return {};
  }
};

bool mentions(const gates::ConditionResult& result, const std::string& text) {
  return result.sentence().find(text) != std::string::npos;
}

}  // namespace

TEST_SUITE("gates: conditions") {
  TEST_CASE("missing, unresponsive or stale samples never pass a gate") {
    for (const auto& row : gates::conditions()) {
      CAPTURE(row.name);
      ConditionFixture fixture;
      fixture.start_temp();
      fixture.lost = {"A", "B", "C"};
      CHECK_FALSE(fixture.is_met(row.name));
      fixture.lost.clear();
      fixture.outdated = {"A", "B", "C"};
      CHECK_FALSE(fixture.is_met(row.name));
      fixture.outdated.clear();
      for (const auto* name : {"A", "B", "C"})
        fixture.change(name, [](auto& s) { s.hangs = true; });
      CHECK_FALSE(fixture.is_met(row.name));
    }
  }

  TEST_CASE("a gate's main cause is damage, or else the cause that most conditions report") {
    using gates::ConditionStatus;
    std::vector<gates::ConditionResult> results = {
        {"full-mesh", "A", ConditionStatus::met, "routes to B", ""},
        {"full-mesh", "D", ConditionStatus::not_met, "routes to A", "routes to A, B"},
        {"full-mesh", "B", ConditionStatus::unknown, "no response", "routes to A"},
        {"healthz-ok", "B", ConditionStatus::unknown, "no response", "200"},
        {"temp-node-removed", "", ConditionStatus::not_met, "C answers", "none"}};
    CHECK(gates::main_cause(results).with_hint() == "B: no response (and 2 more problems)");
    results.back().is_damage = true;
    CHECK(gates::main_cause(results).text == "C answers, expected none (and 2 more problems)");
    CHECK(gates::main_cause({results.front()}).text.empty());
    CHECK(gates::main_cause({{"meta-leader-agreed", "", ConditionStatus::not_met, "", ""}}).hint ==
          "an election takes up to 20s and requires a majority of the meta group");
  }

  TEST_CASE("an unknown condition is never met") {
    ConditionFixture fixture;
    CHECK(fixture.unmet("all-is-well").status == ConditionStatus::unknown);
  }

  TEST_CASE("only a new server id proves a restart") {
    ConditionFixture fixture;
    CHECK_FALSE(fixture.is_met("new-server-id"));
    fixture.change("A", [](auto& a) { a.restart("2.10.27"); });
    CHECK(fixture.is_met("new-server-id"));
    fixture.before.clear();
    CHECK(fixture.unmet("new-server-id").status == ConditionStatus::unknown);
  }

  TEST_CASE("the version must be the target release, or the previous one in a recovery") {
    ConditionFixture fixture;
    CHECK(fixture.unmet("on-target-version").sentence() ==
          "on-target-version: A: runs 2.10.27, expected 2.10.29");
    CHECK(fixture.is_met("on-previous-version"));
    fixture.change("A", [](auto& a) { a.restart("2.10.29"); });
    CHECK(fixture.is_met("on-target-version"));
    CHECK_FALSE(fixture.is_met("on-previous-version"));
    fixture.step.node.clear();  // the whole cluster
    CHECK(fixture.unmet("on-target-version").node == "B");
  }

  TEST_CASE("a full mesh is evaluated per pair of servers, not by the number of routes") {
    ConditionFixture fixture;
    CHECK(fixture.is_met("full-mesh"));  // four connections per pair
    fixture.change("A", [](auto& a) { a.pool = 1; });
    fixture.change("A", [](auto& a) { a.reports_names = false; });  // like 2.9
    CHECK(fixture.is_met("full-mesh"));
    fixture.start_temp();
    fixture.change("C", [](auto& c) { c.cut_off = {"B"}; });
    CHECK(fixture.is_met("full-mesh"));  // the start of A does not answer for it
    fixture.step.action = "wait";
    const auto unmet = fixture.unmet("full-mesh");
    CHECK(unmet.sentence() == "full-mesh: B: routes to A, expected routes to A, C");
    fixture.temp_expected = false;
    CHECK(fixture.is_met("full-mesh"));
  }

  TEST_CASE("a server started with another config does not match the plan") {
    ConditionFixture fixture;
    CHECK(fixture.is_met("identity-matches-plan"));
    fixture.change("A", [](auto& a) { a.cluster = "other"; });
    CHECK(mentions(fixture.unmet("identity-matches-plan"),
                   "cluster name is 'other', expected 'demo'"));
    fixture.change("A", [](auto& a) { a.cluster = "demo", a.system_account = "SYS"; });
    CHECK(mentions(fixture.unmet("identity-matches-plan"),
                   "system account 'SYS', previously '$SYS'"));
  }

  TEST_CASE("a container's published port may differ from its server's port") {
    ConditionFixture fixture;
    for (auto& node : fixture.plan.nodes)
      ++node.client.port;
    CHECK(mentions(fixture.unmet("identity-matches-plan"), "has client port"));
    for (auto& node : fixture.plan.nodes)
      node.executor.type = "docker";
    CHECK(fixture.is_met("identity-matches-plan"));
  }

  TEST_CASE("a route is complete with all the connections of its pool") {
    ConditionFixture fixture;
    CHECK(fixture.is_met("route-pools-complete"));
    fixture.change("A", [](auto& a) { a.pool = 2; });
    CHECK(fixture.unmet("route-pools-complete").sentence() ==
          "route-pools-complete: A: 2 of 3 route connections to B, expected the whole pool");
    fixture.change("B", [](auto& b) { b.pool = 1, b.reports_names = false; });  // like 2.9
    CHECK(fixture.is_met("route-pools-complete"));
  }

  TEST_CASE("flapping routes indicate two servers with the same name") {
    ConditionFixture fixture;
    CHECK(fixture.unmet("routes-stable").status == ConditionStatus::unknown);
    for (const auto* name : {"A", "B"})
      fixture.change(name, [](auto& s) { s.newest_route_before = s.newest_route; });
    CHECK(fixture.is_met("routes-stable"));
    fixture.change("B", [](auto& b) { b.newest_route = 7594; });
    CHECK(fixture.is_met("routes-stable"));  // the start of A does not answer for it
    fixture.step.node = "B";
    CHECK(fixture.unmet("routes-stable").sentence() ==
          "routes-stable: B: a route has just reconnected, expected stable routes");
  }

  TEST_CASE("unsound routes are blamed on the change only if the server has no sound one") {
    ConditionFixture fixture;
    fixture.start_temp();
    for (const auto* name : {"A", "B", "C"})
      fixture.change(name, [](auto& s) { s.newest_route_before = s.newest_route; });
    for (const auto* condition : {"routes-stable", "route-pools-complete"}) {
      CAPTURE(condition);
      auto now = fixture.cluster.snapshot(fixture.clock.now());
      const auto is_blamed_after_reconnect_of = [&](std::size_t peer) {
        auto& route = now.nodes.at("A").routez->peers.at(peer);
        ++route.newest, route.in_pool = 1;
        const auto results = gates::evaluate(
            {condition},
            {fixture.plan, fixture.step, now, fixture.before, fixture.clock.now(), true});
        REQUIRE_FALSE(gates::all_met(results));
        return std::ranges::any_of(results, &gates::ConditionResult::blames_change);
      };
      CHECK_FALSE(is_blamed_after_reconnect_of(0));
      CHECK(is_blamed_after_reconnect_of(1));
    }
  }

  TEST_CASE("a server is not drained if the others lack capacity for its clients") {
    ConditionFixture fixture;
    fixture.change("A", [](auto& a) { a.clients = {"one", "two", "three"}; });
    CHECK(fixture.is_met("capacity-for-clients"));
    fixture.change("B", [](auto& b) { b.clients = {"four"}, b.max_connections = 3; });
    CHECK(mentions(fixture.unmet("capacity-for-clients"),
                   "A: available connections: B (2), expected capacity for the 3 clients of A"));
    fixture.start_temp();
    CHECK(fixture.is_met("capacity-for-clients"));
    fixture.temp_expected = false;
    fixture.change("B", [](auto& b) { b.max_connections = -1; });
    CHECK(fixture.is_met("capacity-for-clients"));
  }

  TEST_CASE("a healthy server without routes is not part of the mesh") {
    ConditionFixture fixture;
    fixture.change("A", [](auto& a) { a.cut_off = {"B"}; });
    CHECK(fixture.is_met("healthz-ok"));
    CHECK_FALSE(fixture.is_met("full-mesh"));
  }

  TEST_CASE("a restarted node needs no route to an unresponsive one") {
    ConditionFixture fixture;
    fixture.start_temp();
    fixture.change("B", [](auto& b) { b.clients = {"app"}; });
    fixture.before =
        support::make_baseline(fixture.plan, fixture.cluster.snapshot(fixture.clock.now()));
    fixture.change("B", [](auto& b) { b.up = false; });
    CHECK(fixture.is_met("full-mesh"));
    CHECK(fixture.is_met("jetstream-enabled"));
    fixture.change("A", [](auto& a) { a.cut_off = {"C"}; });
    CHECK(fixture.unmet("full-mesh").node == "A");
    fixture.change("A", [](auto& a) { a.cut_off = {}; });
    fixture.step.action = "verify";
    CHECK_FALSE(fixture.is_met("full-mesh"));
    CHECK_FALSE(fixture.is_met("jetstream-enabled"));
    fixture.step.action = "restart-node";
    CHECK(fixture.unmet("other-nodes-healthy").node == "B");  // checked before a node is stopped
  }

  TEST_CASE("the server about to stop is not mistaken for another healthy node") {
    ConditionFixture fixture;
    CHECK(fixture.is_met("other-nodes-healthy"));
    auto now = fixture.cluster.snapshot(fixture.clock.now());
    now.nodes["B"] = now.nodes["A"];
    now.nodes["B"].node = "B";
    CHECK_FALSE(gates::all_met(
        gates::evaluate({"other-nodes-healthy"},
                        {fixture.plan, fixture.step, now, fixture.before, fixture.clock.now()})));
  }

  TEST_CASE("healthz detects lame duck mode and reports the server's error") {
    ConditionFixture fixture;
    fixture.change("A", [](auto& a) { a.healthy = false; });
    CHECK(mentions(fixture.unmet("healthz-ok"), "failed to be ready for connections"));
  }

  TEST_CASE("replicas that are catching up make a serving node unhealthy only where required") {
    ConditionFixture fixture;
    for (const auto* health_error :
         {"JetStream stream '$G > S' is not current: group node unhealthy",
          "JetStream is not current with the meta leader",
          "JetStream is still recovering meta layer"}) {
      CAPTURE(health_error);
      fixture.change("A", [&](auto& a) {
        a.healthy = false;
        a.health_error = health_error;
      });
      CHECK(fixture.is_met("healthz-ok-or-catching-up"));
      CHECK_FALSE(fixture.is_met("healthz-ok"));
    }
    for (const auto* health_error : {"failed to be ready for connections after 1ms: server",
                                     "JetStream has not established contact with a meta leader"}) {
      CAPTURE(health_error);
      fixture.change("A", [&](auto& a) { a.health_error = health_error; });
      CHECK_FALSE(fixture.is_met("healthz-ok-or-catching-up"));
    }
  }

  TEST_CASE("the health of the other nodes does not depend on the step's node") {
    ConditionFixture fixture;
    fixture.change("A", [](auto& a) { a.up = false; });
    CHECK(fixture.is_met("other-nodes-healthy"));
    fixture.change("B", [](auto& b) { b.healthy = false; });
    CHECK(fixture.unmet("other-nodes-healthy").node == "B");
  }

  TEST_CASE("the other nodes are not healthy while a route between them flaps") {
    ConditionFixture fixture;
    fixture.change("B", [](auto& b) { b.newest_route_before = b.newest_route - 1; });
    CHECK(fixture.is_met("other-nodes-healthy"));  // its only route leads to the step's node
    fixture.start_temp();
    CHECK(fixture.unmet("other-nodes-healthy").actual == "a new route to C");
  }

  TEST_CASE("clients are drained once the node has none or has stopped") {
    ConditionFixture fixture;
    fixture.change("A", [](auto& a) { a.clients = {"one", "two"}; });
    CHECK(mentions(fixture.unmet("clients-drained"), "2 clients from one"));
    fixture.change("A", [](auto& a) { a.clients.clear(); });
    CHECK(fixture.is_met("clients-drained"));
    fixture.change("A", [](auto& a) { a.up = false; });
    CHECK(fixture.is_met("clients-drained"));
    fixture.change("A", [](auto& a) { a.up = a.hangs = true; });
    CHECK(fixture.unmet("clients-drained").status ==
          ConditionStatus::unknown);  // stopped is not ended
  }

  TEST_CASE("an auth failure is new only if the application could authenticate before") {
    ConditionFixture fixture;
    const auto instances = [](const std::string& name, int count) {
      cluster::AuthResults logins;
      for (int i = 0; i < count; ++i)
        logins.rejected[name + "-" + std::to_string(i)] = name + "-*";
      return logins;
    };
    fixture.change("B", [&](auto& b) {
      b.clients = {"orders-9"};
      b.auth_results = instances("orders", 2);
    });
    fixture.before =
        support::make_baseline(fixture.plan, fixture.cluster.snapshot(fixture.clock.now()));
    fixture.change("A", [&](auto& a) {
      a.restart("2.10.29");
      a.auth_results = instances("stranger", 9);
    });
    CHECK(fixture.is_met("no-new-auth-failures"));
    // Two instances always fail, and one more failure is tolerated.
    fixture.change("A", [&](auto& a) { a.auth_results = instances("orders", 3); });
    CHECK(fixture.is_met("no-new-auth-failures"));
    fixture.change("A", [&](auto& a) { a.auth_results = instances("orders", 4); });
    CHECK(mentions(fixture.unmet("no-new-auth-failures"), "2 clients: orders-2, orders-3"));
    CHECK(fixture.unmet("no-new-auth-failures").blames_change);
    fixture.change("B", [](auto& b) { b.clients.clear(); });
    CHECK_FALSE(fixture.unmet("no-new-auth-failures").blames_change);
    SUBCASE("two of twenty") {
      fixture.before["A"].clients = 20;
    }
    SUBCASE("the old release rejects them as well") {
      fixture.change("B", [&](auto& b) { b.auth_results = instances("orders", 4); });
    }
    SUBCASE("the server has accepted the application since") {
      fixture.change("A", [](auto& a) { a.clients = {"orders-2"}; });
    }
    CHECK(fixture.is_met("no-new-auth-failures"));
    fixture.before.clear();
    CHECK(fixture.unmet("no-new-auth-failures").status == ConditionStatus::unknown);
    fixture.change("A", [](auto& a) { a.hangs = true; });
    CHECK(fixture.unmet("no-new-auth-failures").status == ConditionStatus::unknown);
  }

  TEST_CASE("the temporary node has joined when routes lead both ways") {
    ConditionFixture fixture;
    CHECK_FALSE(fixture.is_met("temp-node-joined"));
    fixture.start_temp();
    CHECK(fixture.is_met("temp-node-joined"));
    fixture.change("C", [](auto& c) { c.cut_off = {"A"}; });
    CHECK(mentions(fixture.unmet("temp-node-joined"), "no route to A"));
  }

  TEST_CASE("clients know the temporary node unless advertising is off, which is reported") {
    ConditionFixture fixture;
    fixture.start_temp();
    CHECK(fixture.is_met("temp-node-advertised"));
    fixture.change("B", [](auto& b) { b.advertises = false; });
    CHECK(mentions(fixture.unmet("temp-node-advertised"), "no_advertise"));
    fixture.change("B", [](auto& b) { b.advertises = true; });
    fixture.change("C", [](auto& c) { c.advertises = false; });
    CHECK(mentions(fixture.unmet("temp-node-advertised"), "its config sets no_advertise"));
  }

  TEST_CASE("the temporary node is gone when it has stopped and no route to it remains") {
    ConditionFixture fixture;
    fixture.start_temp();
    fixture.temp_expected = false;
    CHECK_FALSE(fixture.is_met("temp-node-removed"));
    fixture.change("B", [](auto& b) { b.reports_names = false; });
    CHECK(mentions(fixture.unmet("temp-node-removed"), "still running"));
    fixture.change("C", [](auto& c) { c.up = false; });
    CHECK(fixture.is_met("temp-node-removed"));
  }

  TEST_CASE("the gate after the removal of the temporary node evaluates the members") {
    ConditionFixture fixture;
    fixture.step.node = "C";
    CHECK(fixture.is_met("healthz-ok"));
  }

  TEST_CASE_FIXTURE(
      ConditionFixture,
      "users that natsctl adds to the temporary node are ignored in the auth comparison") {
    const support::TempDir dir;
    start_temp();
    plan.temp_node->node.executor.dir = dir.path();
    for (auto& node : plan.nodes)
      node.config = dir.file("member.conf", "authorization { users = [{user: a, password: x}] }\n");
    auto temp_config = *config::read_server_config(plan.nodes[0]);
    config::add_natsctl_users(temp_config, "generated");
    dir.file("C.conf", temp_config.text());
    CHECK_FALSE(is_met("same-auth-config"));

    auto now = cluster.snapshot(clock.now());
    now.nodes["C"].varz->tags = {cluster::kGivesAccessTag};
    CHECK(gates::all_met(
        gates::evaluate({"same-auth-config"}, {plan, step, now, before, clock.now()})));
  }

  TEST_CASE("users are compared in the configs, whatever their order and spelling") {
    ConditionFixture fixture;
    support::TempDir dir;
    fixture.start_temp();
    fixture.plan.temp_node->node.executor.dir = dir.path();
    const std::string ours =
        "authorization { users = [ {user: a, password: x, permissions: {publish: \"o.>\"}}, "
        "{user: b, password: y} ] }\n";
    fixture.plan.nodes[0].config = dir.file("a.conf", ours);
    fixture.plan.nodes[1].config =
        dir.file("b.conf",
                 "authorization { users = [ {username: b, pass: y}, "
                 "{user: a, password: x, permission: {pub: {allow: [\"o.>\"]}}} ] }\n");
    dir.file("C.conf", ours);
    CHECK(fixture.is_met("same-auth-config"));
    dir.file("b.conf",
             "authorization { users = [ {user: b, password: other}, {user: a, password: x} ] }\n");
    const auto unmet = fixture.unmet("same-auth-config");
    CHECK(unmet.node == "B");
    CHECK(mentions(unmet, "user 'a' has different permissions"));
    CHECK(mentions(unmet, "user 'b' has a different password"));
    CHECK_FALSE(mentions(unmet, "other;"));  // contains no secret
    dir.file("b.conf", ours);
    fixture.change("C", [](auto& c) { c.auth_required = true; });
    CHECK_FALSE(fixture.is_met("same-auth-config"));
  }
}
