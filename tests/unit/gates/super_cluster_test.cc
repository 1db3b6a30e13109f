// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/raft_groups.h"
#include "gates/conditions.h"
#include "nats/links.h"
#include "playbook/drain_policy.h"
#include "playbook/node_order.h"
#include "probe/traffic_probe.h"
#include "run/baseline.h"
#include "tests/support/jetstream_fixture.h"
#include "tests/support/plan_fixture.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using gates::ConditionStatus;

// Clusters EAST (A, B) and WEST (D, E), connected by gateways; L is a leaf node server of EAST.
struct SuperCluster {
  support::FakeCluster cluster{{"A", "B", "D", "E", "L"}};
  support::FakeClock clock;
  plan::Plan plan = cluster.plan();
  playbook::Step step{.id = "A/step", .action = "wait", .node = "A", .args = {}, .gate = {}};
  cluster::Snapshot now;
  cluster::Baseline before;
  bool temp_expected = false;

  SuperCluster() {
    const std::map<std::string, std::string> clusters = {
        {"A", "EAST"}, {"B", "EAST"}, {"D", "WEST"}, {"E", "WEST"}, {"L", "L"}};
    for (auto& node : plan.nodes)
      node.cluster = clusters.at(node.name);
    for (const auto& [name, its] : clusters) {
      cluster.change(name, [&](auto& server) {
        server.cluster = its;
        for (const auto& [other, theirs] : clusters) {
          if (theirs != its) server.cut_off.insert(other);
        }
      });
    }
    now = cluster.snapshot(clock.now());
    for (auto& [name, sample] : now.nodes) {
      const bool is_leaf = name == "L";
      sample.leafz.emplace();
      sample.varz->leaf = base::Json::object({{"port", 7422}});
      if (is_leaf) sample.varz->cluster = {};
      if (is_leaf) continue;
      sample.varz->gateway = base::Json::object({{"name", clusters.at(name)}});
      sample.gatewayz.emplace();
      sample.gatewayz->outbound[clusters.at(name) == "EAST" ? "WEST" : "EAST"] = "ID";
    }
    now.nodes["L"].leafz->leafs = {{.name = "A", .is_spoke = true, .account = "APP"}};
    now.nodes["A"].leafz->leafs = {{.name = "L", .is_spoke = false, .account = "APP"}};
    before = support::make_baseline(plan, now);
  }

  std::vector<gates::ConditionResult> evaluate(const std::string& condition) {
    return gates::evaluate({condition}, {plan, step, now, before, clock.now(), temp_expected});
  }

  bool is_met(const std::string& condition) { return gates::all_met(evaluate(condition)); }

  std::string unmet(const std::string& condition) {
    return jetstream_fixture::sentences(evaluate(condition));
  }
};

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace

TEST_SUITE("gates: super-cluster") {
  TEST_CASE(
      "routes are expected within a cluster, gateways and leaf connections between clusters") {
    SuperCluster fixture;
    for (const auto* condition :
         {"full-mesh", "other-nodes-healthy", "gateways-connected", "leafnodes-connected"}) {
      CAPTURE(fixture.unmet(condition));
      CHECK(fixture.is_met(condition));
    }
  }

  TEST_CASE("a missing gateway to another cluster of the plan blocks the gate") {
    SuperCluster fixture;
    fixture.now.nodes["D"].gatewayz->outbound.clear();
    CHECK(fixture.unmet("gateways-connected") ==
          "gateways-connected: D: gateways to none, expected gateways to EAST\n");
    CHECK_FALSE(
        fixture.is_met("other-nodes-healthy"));  // so no node of the other cluster is changed
    fixture.step.node = "D";
    CHECK(fixture.is_met("other-nodes-healthy"));  // restarting D itself may repair it
  }

  TEST_CASE("a missing gateway is blamed on the change only if the other servers have theirs") {
    SuperCluster fixture;
    fixture.step.node = "D";
    const auto is_blamed = [&] {
      return std::ranges::any_of(fixture.evaluate("gateways-connected"),
                                 &gates::ConditionResult::blames_change);
    };
    fixture.now.nodes["D"].gatewayz->outbound.clear();
    CHECK(is_blamed());
    fixture.now.nodes["E"].gatewayz->outbound.clear();
    CHECK_FALSE(is_blamed());
  }

  TEST_CASE("a gateway to a cluster outside the plan is expected while another server has one") {
    SuperCluster fixture;
    fixture.before["A"].gateways.insert("NORTH");
    CHECK(fixture.is_met("gateways-connected"));  // NORTH is offline
    fixture.now.nodes["B"].gatewayz->outbound["NORTH"] = "ID";
    CHECK(has(fixture.unmet("gateways-connected"),
              "A: gateways to WEST, expected gateways to NORTH, WEST"));
  }

  TEST_CASE("a temporary node counts as removed once no other cluster has a gateway to it") {
    SuperCluster fixture;
    fixture.plan.temp_node.emplace();
    fixture.plan.temp_node->node.name = "C";
    fixture.plan.temp_node->copy_from = "A";
    for (const auto* node : {"D", "E"})
      fixture.now.nodes[node].gatewayz->outbound["EAST"] = fixture.now.nodes["A"].varz->server_id;
    fixture.step.node = "C";
    CAPTURE(fixture.unmet("temp-node-removed"));
    CHECK(fixture.is_met("temp-node-removed"));
    fixture.now.nodes["E"].gatewayz->outbound["EAST"] = "ID of C";
    CHECK(fixture.unmet("temp-node-removed") ==
          "temp-node-removed: E: a gateway to a server that is not a cluster member, expected no "
          "connection to C\n");
    fixture.now.nodes["E"].gatewayz.reset();
    CHECK(has(fixture.unmet("temp-node-removed"), "E: no /gatewayz"));
  }

  TEST_CASE("a temporary node in a supercluster needs gateways to all other clusters") {
    SuperCluster fixture;
    fixture.plan.temp_node.emplace();
    fixture.plan.temp_node->node.name = "C";
    fixture.plan.temp_node->copy_from = "A";
    auto temp = fixture.now.nodes["A"];
    temp.node = "C";
    fixture.now.nodes["C"] = temp;
    fixture.temp_expected = true;
    CHECK(fixture.is_met("gateways-connected"));
    fixture.now.nodes["C"].gatewayz->outbound.clear();
    CHECK(fixture.unmet("gateways-connected") ==
          "gateways-connected: C: gateways to none, expected gateways to WEST\n");
  }

  TEST_CASE("missing gateway data is unknown") {
    SuperCluster fixture;
    fixture.now.nodes["B"].gatewayz.reset();
    fixture.now.nodes["B"].error = "connected, but no response within 1s";
    const auto results = fixture.evaluate("gateways-connected");
    CHECK(std::any_of(results.begin(), results.end(), [](const auto& result) {
      return result.node == "B" && result.status == ConditionStatus::unknown;
    }));
  }

  TEST_CASE("only leaf nodes in the plan must reconnect to a hub") {
    SuperCluster fixture;
    fixture.now.nodes["A"].leafz->leafs.clear();
    CHECK(fixture.is_met("leafnodes-connected"));
    fixture.now.nodes["L"].leafz->leafs.clear();
    CHECK_FALSE(fixture.is_met("leafnodes-connected"));
    CHECK_FALSE(fixture.is_met("other-nodes-healthy"));
    fixture.now.nodes["L"].leafz->leafs = {{.name = "B", .is_spoke = true, .account = "APP"}};
    CHECK(fixture.is_met("leafnodes-connected"));
    fixture.now.nodes["L"].leafz.reset();
    CHECK_FALSE(fixture.is_met("leafnodes-connected"));
  }

  TEST_CASE("the baseline of links and auth results round-trips through the journal") {
    SuperCluster fixture;
    CHECK(fixture.before["A"].gateways == std::set<std::string>{"WEST"});
    CHECK(fixture.before["L"].is_leaf_of_member);
    fixture.before["A"].accepted_applications = {"orders-*"};
    fixture.before["A"].rejected_instances = {"orders-1 (10.0.0.7)"};
    CHECK(run::baseline_from_json(run::to_json(fixture.before)) == fixture.before);
  }

  TEST_CASE("clusters are upgraded one by one, that of the meta leader last") {
    SuperCluster fixture;
    plan::ClusterView view;
    int clients = 0;
    for (const auto* name : {"E", "A", "D", "B", "L"})
      view.nodes[name] = {
          .reachable = true, .version = "2.10.27", .clients = ++clients, .healthy = true};
    view.nodes["A"].meta_leader = true;
    const std::vector<std::string> order = {
        "unhealthy-first", "cluster-by-cluster", "meta-leader-last", "fewest-clients-first"};
    CHECK(playbook::order_nodes(fixture.plan, order, view).nodes ==
          std::vector<std::string>{"E", "D", "L", "B", "A"});
    view.nodes["B"].healthy = false;  // no other node may be stopped before it
    CHECK(playbook::order_nodes(fixture.plan, order, view).nodes.front() == "B");
  }

  TEST_CASE("each cluster with more than one server has its own probe") {
    SuperCluster fixture;
    fixture.plan.probe.emplace();
    const auto all = probe::probe_settings(fixture.plan);
    REQUIRE(all.size() == 2);
    CHECK(all[0].servers ==
          std::vector{fixture.plan.find("A")->client, fixture.plan.find("B")->client});
    CHECK(all[1].servers ==
          std::vector{fixture.plan.find("D")->client, fixture.plan.find("E")->client});
  }

  TEST_CASE("the results of several probes are combined") {
    probe::ProbeResult one;
    one.sent = one.confirmed = 10;
    one.handover = {.subscribers = 2, .received = 20, .longest_gap = 1s, .gap_subscriber = 1};
    auto two = one;
    two.handover.lost = 1;
    two.handover.longest_gap = 2s;
    one += two;
    CHECK(one.confirmed == 20);
    CHECK(one.handover.subscribers == 4);
    CHECK(one.handover.lost == 1);
    CHECK(one.handover.gap_subscriber == 3);
  }
}

TEST_SUITE("gates: a plan of several clusters") {
  TEST_CASE("a node defaults to the cluster of the plan, and needs no route if it is alone") {
    const auto text = plan_test::with(
        "  - { name: B, client: 127.0.0.1:4333, route: 127.0.0.1:6333, monitor: 127.0.0.1:8333 }\n",
        "  - { name: B, client: 127.0.0.1:4333, monitor: 127.0.0.1:8333, cluster: west }\n");
    const auto [plan, problems] = plan_test::read(text);
    REQUIRE_MESSAGE(plan, problems);
    CHECK(plan->clusters() == std::vector<std::string>{"demo", "west"});
    CHECK(plan->cluster_of("A") == "demo");
    CHECK(plan->cluster_of("B") == "west");
    CHECK(plan->cluster_of("C") == "demo");  // same as A, which it copies
    const auto two = plan_test::read(plan_test::with(
        "nodes:\n",
        "nodes:\n"
        "  - { name: D, client: 127.0.0.1:4555, monitor: 127.0.0.1:8555, cluster: west }\n",
        text));
    CHECK(has(two.problems, "nodes[0].route"));
  }
}

TEST_SUITE("gates: JetStream's domains") {
  TEST_CASE("Raft groups are identified by their JetStream domain") {
    jetstream_fixture::JetStreamFixture fixture;
    for (const auto& condition : jetstream_fixture::kBack)
      CHECK(fixture.is_met({condition}));
    // Another cluster with a stream of the same name.
    auto seen = fixture.now();
    for (const auto* name : {"A", "B", "D"}) {
      auto other = seen.nodes.at(name);
      other.varz->jetstream.set("config", base::Json::object({{"domain", "leaf"}}));
      seen.nodes[name] = std::move(other);
    }
    const auto groups = cluster::raft_groups(seen);
    CHECK(groups.contains("leaf: APP/ORDERS"));
    CHECK(groups.at("leaf: APP/ORDERS").name() == "stream APP/ORDERS in domain leaf");
    CHECK(cluster::raft_groups(fixture.now()).contains("APP/ORDERS"));
  }
}

TEST_SUITE("nats: links") {
  TEST_CASE("/gatewayz and /leafz of each release are read") {
    const auto gatewayz = nats::Gatewayz::from_json(
        *base::Json::parse(R"({"server_id":"A1","name":"EAST","outbound_gateways":)"
                           R"({"WEST":{"configured":true,"connection":{"cid":12,"name":"D1"}}},)"
                           R"("inbound_gateways":{}})"));
    REQUIRE(gatewayz);
    CHECK(gatewayz->outbound == std::map<std::string, std::string>{{"WEST", "D1"}});
    const auto old = nats::Leafz::from_json(*base::Json::parse(
        R"({"server_id":"A1","leafnodes":1,"leafs":[{"account":"APP","ip":"127.0.0.1"}]})"));
    REQUIRE(old);
    CHECK(old->leafs.front().account == "APP");
    CHECK_FALSE(old->leafs.front().is_spoke);
    const auto later = nats::Leafz::from_json(*base::Json::parse(
        R"({"server_id":"A1","leafs":[{"name":"L","is_spoke":false,"account":"APP"}]})"));
    REQUIRE(later);
    CHECK(later->leafs.front().name == "L");
    CHECK(later->leafs.front().is_spoke == false);
    CHECK_FALSE(nats::Leafz::from_json(*base::Json::parse("{}")));
    CHECK_FALSE(nats::Gatewayz::from_json(*base::Json::parse("[]")));
  }
}
