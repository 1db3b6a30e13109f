// SPDX-License-Identifier: Apache-2.0
#include "cluster/cluster_diagnosis.h"

#include "tests/support/fake_cluster.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

using namespace std::chrono_literals;
using cluster::Health;
using States = std::vector<Health>;

// A, B and D with an R3 stream and its consumer.
struct ClusterFixture {
  support::FakeCluster servers{{"A", "B", "D"}};
  support::FakeJetStream jetstream{.streams = {{.consumers = {{}}}}};
  base::nanoseconds uptime = 1h;
  std::function<void(cluster::Sample&)> adjust = [](auto&) {};

  ClusterFixture() { jetstream.show(servers); }

  std::vector<cluster::Diagnosis> diagnoses() const {
    auto now = servers.snapshot({});
    for (auto& [node, sample] : now.nodes) {
      if (!sample.varz) continue;
      sample.varz->now = sample.varz->start + uptime;
      adjust(sample);
    }
    return cluster::find_problems(servers.plan(), now);
  }

  States states() const {
    States all;
    for (const auto& diagnosis : diagnoses())
      all.push_back(diagnosis.health);
    return all;
  }

  void cut_route() {
    servers.change("A", [](auto& server) { server.cut_off = {"B"}; });
    servers.change("B", [](auto& server) { server.cut_off = {"A"}; });
  }
};

}  // namespace

TEST_SUITE("cluster: diagnosis of the cluster") {
  TEST_CASE_FIXTURE(ClusterFixture,
                    "a healthy cluster has none, and a stopped server only its own") {
    CHECK(diagnoses().empty());
    servers.change("D", [](auto& server) { server.up = false; });
    REQUIRE(diagnoses().size() == 1);
    CHECK(diagnoses()[0].node == "D");
  }

  TEST_CASE_FIXTURE(ClusterFixture, "waiting helps a missing route only after a start") {
    cut_route();
    REQUIRE(states() == States{Health::no_route});
    CHECK(diagnoses()[0].cause == "A has no route to B");
    CHECK_FALSE(diagnoses()[0].is_transient());
    uptime = 5s;
    CHECK(diagnoses().at(0).is_transient());
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a route pool is incomplete if both ends say so") {
    servers.change("A", [](auto& server) { server.pool = 2; });
    CHECK(diagnoses().empty());
    servers.change("B", [](auto& server) { server.pool = 2; });
    REQUIRE(states() == States{Health::no_route});
    CHECK(diagnoses()[0].cause == "A has 2 of 3 route connections to B");
  }

  TEST_CASE_FIXTURE(ClusterFixture, "waiting is not advised for a symptom of a missing route") {
    servers.change("B", [](auto& server) {
      server.healthy = false;
      server.health_error = "JetStream is not current with the meta leader";
    });
    CHECK(states() == States{Health::catching_up});
    cut_route();
    CHECK(states() == States{Health::no_route});
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a consumer is offline if it stays leaderless on its own") {
    const auto show_leaderless = [&] {
      jetstream.show(servers, [](const std::string&, nats::Jsz& jsz) {
        jsz.account_details[0].stream_detail[0].consumer_detail[0].cluster->leader = "";
      });
    };
    show_leaderless();
    CHECK(diagnoses().empty());
    show_leaderless();
    CHECK(states() == States{Health::consumer_offline});
    cut_route();
    CHECK(states() == States{Health::no_route});
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a configured gateway must be connected") {
    std::string cut_off;
    adjust = [&](cluster::Sample& sample) {
      sample.varz->gateway = *base::Json::parse(
          R"({"name": "demo", "gateways": [{"name": "demo"}, {"name": "west"}]})");
      sample.gatewayz = nats::Gatewayz{.name = "demo"};
      if (sample.node != cut_off) sample.gatewayz->outbound["west"] = "W-1";
    };
    CHECK(diagnoses().empty());
    cut_off = "B";
    CHECK(diagnoses().at(0).cause == "B has no gateway connection to cluster west");
  }

  TEST_CASE_FIXTURE(ClusterFixture, "an election is expected only with a connected majority") {
    jetstream.meta_leader = "";
    jetstream.show(servers);
    CHECK(states() == States{Health::electing});
    SUBCASE("a route is missing") {
      cut_route();
      CHECK(states() == States{Health::no_route, Health::no_meta_quorum});
    }
    SUBCASE("two servers are down") {
      for (const auto* node : {"B", "D"})
        servers.change(node, [](auto& server) { server.up = false; });
      CHECK(states().size() == 3);
      CHECK(states().back() == Health::no_meta_quorum);
    }
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a meta group that elects no leader has lost its quorum") {
    jetstream.meta_leader = "";
    jetstream.show(servers,
                   [](const auto&, nats::Jsz& jsz) { jsz.meta_cluster->cluster_size = 5; });
    CHECK(states() == States{Health::electing});
    CHECK(cluster::has_unconfirmed_problem(servers.plan(), servers.snapshot({})));
    adjust = [](auto& sample) { sample.without_meta_leader = 20s; };
    REQUIRE(states() == States{Health::no_meta_quorum});
    CHECK(diagnoses()[0].remedy.find("restore each old server_name") != std::string::npos);
  }

  TEST_CASE_FIXTURE(ClusterFixture, "two meta leaders are a split only if each hears a majority") {
    const auto states_if_b_has_heard = [&](base::nanoseconds ago) {
      jetstream.show(servers, [&](const std::string& node, nats::Jsz& jsz) {
        if (node == "D") return;
        jsz.meta_cluster->leader = node;
        jsz.meta_cluster->replicas = {{.name = node == "A" ? "B" : "A"}, {.name = "D"}};
        for (auto& peer : jsz.meta_cluster->replicas)
          peer.active = node == "A" ? 500ms : ago;
      });
      return states();
    };
    CHECK(states_if_b_has_heard(500ms).empty());  // one sample may show a handover
    CHECK(states_if_b_has_heard(500ms) == States{Health::split_meta_group});
    CHECK(states_if_b_has_heard(6s).empty());
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a route is silent if what was sent does not arrive") {
    const auto states_with = [&](std::uint64_t before, std::uint64_t now, base::nanoseconds time) {
      adjust = [=](cluster::Sample& sample) {
        for (auto& route : sample.routez->peers)
          route.out_msgs = route.in_msgs = 10;
        auto earlier = *sample.routez;
        if (sample.node == "B") {
          earlier.peers.front().in_msgs = before;
          sample.routez->peers.front().in_msgs = now;
        }
        sample.earlier_routes = std::make_shared<cluster::RouteSample>(
            cluster::RouteSample{sample.taken - time, earlier});
      };
      return states();
    };
    CHECK(states_with(10, 10, 4s).empty());  // idle
    CHECK(states_with(5, 7, 4s).empty());    // slow
    CHECK(states_with(7, 7, 1s).empty());
    REQUIRE(states_with(7, 7, 4s) == States{Health::no_route});
    CHECK(diagnoses()[0].cause.starts_with("B receives nothing from A"));
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a consumer is orphaned if it stays missing on all servers") {
    const auto states_with = [&](const std::string& consumer, base::nanoseconds time) {
      const auto text =
          "JetStream consumer 'APP > ORDERS > " + consumer + "' is not current: consumer not found";
      const auto error = base::Json::object(
          {{"account", "APP"}, {"stream", "ORDERS"}, {"consumer", consumer}, {"error", text}});
      adjust = [=](cluster::Sample& sample) {
        if (sample.node != "D") return;
        sample.healthz = {
            .status = "unavailable", .error = text, .errors = base::Json::Array{error}};
        auto earlier = *sample.jetstream;
        earlier.taken -= time;
        earlier.healthz = sample.healthz;
        sample.jetstream_earlier = {std::make_shared<cluster::JetStreamSample>(earlier)};
      };
      return states();
    };
    CHECK(states_with("GHOST", 4s) == States{Health::consumer_orphaned});
    CHECK(states_with("GHOST", 1s) == States{Health::catching_up});
    CHECK(states_with(jetstream.streams.front().consumers.front().name, 4s) ==
          States{Health::catching_up});
  }

  TEST_CASE_FIXTURE(ClusterFixture, "an account is full once the next message may not fit") {
    adjust = [](cluster::Sample& sample) { sample.varz->max_payload = 1 << 20; };
    const auto with_usage = [&](std::uint64_t used, std::uint64_t limit) {
      jetstream.show(servers, [&](const std::string&, nats::Jsz& jsz) {
        jsz.account_details[0].storage = used;
        jsz.account_details[0].reserved_storage = limit;
      });
      return states();
    };
    CHECK(with_usage(9'000, 10'000).empty());
    CHECK(with_usage(9'950, 10'000) == States{Health::account_full});
    CHECK(with_usage(9'950, 0).empty());
    CHECK(with_usage(9'950, UINT64_MAX).empty());
  }

  TEST_CASE_FIXTURE(ClusterFixture, "a consumer is ahead only of a stream that was read after it") {
    auto& stream = jetstream.streams[0];
    for (int i = 0; i < 3; ++i) {  // busy: each response has the consumer ahead
      stream.consumers[0].delivered = (stream.last += 100) + 5;
      jetstream.show(servers);
      CHECK(diagnoses().empty());
    }
    jetstream.show(servers);
    CHECK(states() == States{Health::consumer_ahead});
  }
}
