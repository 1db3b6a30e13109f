// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using namespace jetstream_fixture;

namespace {

nats::Jsz recorded(const std::string& version, const std::string& name) {
  const auto file =
      support::in_project("tests/unit/nats/data/jsz-") + version + "-" + name + ".json";
  const auto text = base::read_file(file);
  REQUIRE(text);
  const auto json = base::Json::parse(*text);
  REQUIRE(json);
  auto jsz = nats::Jsz::from_json(*json);
  REQUIRE(jsz);
  return *jsz;
}

}  // namespace

TEST_SUITE("gates: jetstream") {
  TEST_CASE("recorded responses of every supported release meet the JetStream conditions") {
    for (const std::string version : {"2.9.10", "2.10.27", "2.15.1"}) {
      CAPTURE(version);
      JetStreamFixture fixture;
      for (const std::string name : {"A", "B", "D"}) {
        fixture.cluster.change(name, [&](auto& server) {
          server.version = version;
          server.jsz = server.jsz_before = recorded(version, name);
        });
      }
      fixture.before = support::make_baseline(fixture.plan, fixture.now());
      CHECK(sentences(fixture.evaluate(kBack)) == "");
      CHECK(sentences(fixture.evaluate({"meta-quorum-without-node", "raft-quorum-without-node"})) ==
            "");
      for (const auto& node : fixture.plan.nodes) {
        fixture.step.node = node.name;
        const auto jsz = recorded(version, node.name);
        for (const auto& stream : jsz.account_details.at(0).stream_detail) {
          const bool alone = stream.config.num_replicas == 1;
          const bool in_memory = stream.config.storage == "memory";
          CHECK(has(fixture.unmet("offline-accepted"), stream.name) == (alone && !in_memory));
          CHECK(has(fixture.unmet("loss-accepted"), stream.name) == (alone && in_memory));
        }
      }
    }
  }

  TEST_CASE("a cluster without JetStream meets the conditions, with a note") {
    JetStreamFixture fixture;
    for (const auto* name : {"A", "B", "D"})
      fixture.cluster.change(name, [](auto& server) { server.jsz.reset(); });
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    for (const auto& condition : kBack) {
      const auto results = fixture.evaluate({condition});
      REQUIRE(results.size() == 1);
      CHECK(results[0].status == gates::ConditionStatus::met);
      CHECK(results[0].actual == "no JetStream");
    }
    CHECK(fixture.is_met(kStop));
  }

  TEST_CASE("JetStream conditions are unknown for a server without JetStream data") {
    JetStreamFixture fixture;
    auto seen = fixture.now();
    seen.nodes["B"].jetstream.reset();
    for (const auto& condition : kBack) {
      const auto results = gates::evaluate(
          {condition},
          {fixture.plan, fixture.step, seen, fixture.before, fixture.clock.now(), false});
      CHECK(results[0].status == gates::ConditionStatus::unknown);
      CHECK(results[0].node == "B");
    }
  }

  TEST_CASE("JetStream data is stale only after the server's poll interval") {
    JetStreamFixture fixture;
    auto seen = fixture.now();
    const auto reported = fixture.clock.now();
    auto& b = seen.nodes["B"];
    b.taken += 9s;
    for (const auto* name : {"A", "D"})
      seen.nodes[name].taken += 9s, seen.nodes[name].jetstream_interval = 10s;
    const gates::GateContext later{
        fixture.plan, fixture.step, seen, fixture.before, reported + 9s, false};
    CHECK_FALSE(gates::all_met(gates::evaluate({"raft-groups-have-leader"}, later)));
    b.jetstream_interval = 10s;
    CHECK(gates::all_met(gates::evaluate({"raft-groups-have-leader"}, later)));
  }

  TEST_CASE("JetStream that is disabled, as in lame duck mode, or missing is unhealthy") {
    JetStreamFixture fixture;
    fixture.show([](const auto& node, auto& jsz) {
      if (node == "D") jsz = nats::Jsz{.disabled = true};
    });
    CHECK(has(fixture.unmet("jetstream-enabled"), "D: JetStream is disabled"));
    CHECK(has(fixture.unmet("meta-leader-agreed"), "D: no meta leader"));
    fixture.cluster.change("D", [](auto& d) { d.jsz.reset(); });
    CHECK(has(fixture.unmet("jetstream-enabled"), "JetStream is no longer enabled"));
    CHECK_FALSE(has(fixture.unmet("jetstream-enabled"), "C"));
  }

  TEST_CASE("a meta leader must report itself as the leader") {
    JetStreamFixture fixture;
    fixture.show(
        [](const auto& node, auto& jsz) { jsz.meta_cluster->leader = node == "A" ? "B" : "A"; });
    CHECK(has(fixture.unmet("meta-leader-agreed"), "a meta leader among the servers in the plan"));
    CHECK_FALSE(fixture.is_met({"meta-peers-current"}));
    CHECK_FALSE(fixture.is_met({"meta-peers-match"}));
    CHECK_FALSE(fixture.is_met({"meta-quorum-without-node"}));
    fixture.show([](const auto& node, auto& jsz) {
      if (node == "B") jsz.meta_cluster->leader.clear();
    });
    CHECK(
        has(fixture.unmet("meta-leader-agreed"), "B: no meta leader, expected the meta leader A"));
  }

  TEST_CASE("two servers that both claim the meta leadership count as no leader") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "B") jsz.meta_cluster->leader = "B";
    });
    CHECK(has(fixture.unmet("meta-peers-current"), "no server in this plan is the meta leader"));
    CHECK_FALSE(fixture.is_met({"meta-quorum-without-node"}));
  }

  TEST_CASE("the peer status reported by 2.15 followers is ignored") {
    JetStreamFixture fixture;
    fixture.show([](const auto& node, auto& jsz) {
      if (node == "A") return;
      const std::string other = node == "B" ? "D" : "B";
      jsz.meta_cluster->replicas = {{.name = "A", .current = true}, {.name = other}};
    });
    CHECK(sentences(fixture.evaluate(kBack)) == "");
  }

  TEST_CASE("a peer reported as current is unhealthy after three seconds without contact") {
    JetStreamFixture fixture;
    const auto silent = [](base::nanoseconds time) {
      return [time](const std::string& node, nats::Jsz& jsz) {
        if (node != "A") return;
        support::meta_peer(jsz, "D").active = time;
        support::stream_peer(jsz, "ORDERS", "D").active = time;
      };
    };
    fixture.show(silent(1600ms));  // observed on idle groups
    CHECK(sentences(fixture.evaluate(kBack)) == "");
    fixture.show(silent(4200ms));
    CHECK(has(fixture.unmet("meta-peers-current"),
              "D: meta group: no contact with leader A for 4.2s"));
    CHECK(has(fixture.unmet("replicas-current"),
              "D: stream APP/ORDERS: no contact with leader A for 4.2s"));
  }

  TEST_CASE("a leader's contact with a peer counts only if it came after the peer's restart") {
    JetStreamFixture fixture;
    auto now = fixture.now();
    fixture.clock.advance(1s);
    auto& restarted = now.nodes.at("D");
    restarted = fixture.now().nodes.at("D");
    fixture.step.node = "B";
    const auto unmet = [&](const std::string& condition, base::milliseconds uptime) {
      restarted.varz->start = restarted.varz->now - uptime;
      return sentences(gates::evaluate(
          {condition}, {fixture.plan, fixture.step, now, fixture.before, fixture.clock.now()}));
    };
    CHECK(has(unmet("replicas-current", 500ms),
              "D: stream APP/ORDERS: leader A has not reported contact since the restart"));
    // The leader's sample is 1 s old, and its last contact was 300 ms before that.
    for (const std::string condition : {"meta-peers-current",
                                        "replicas-current",
                                        "meta-quorum-without-node",
                                        "raft-quorum-without-node"}) {
      CAPTURE(condition);
      CHECK(unmet(condition, 500ms) != "");
      CHECK(unmet(condition, 1200ms) != "");
      CHECK(unmet(condition, 2s) == "");
      CHECK(unmet(condition, -1h) == "");
    }
  }

  TEST_CASE("a replica without a vote is not current, even if it has every message") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") support::stream_peer(jsz, "ORDERS", "D").pending = true;
    });
    CHECK(has(fixture.unmet("replicas-current"), "without a vote"));
  }

  TEST_CASE("a peer reported as both current and offline counts as offline") {
    JetStreamFixture fixture;
    fixture.show([](const auto& node, auto& jsz) {
      if (node == "A") support::meta_peer(jsz, "B").offline = true;
    });
    CHECK(has(fixture.unmet("meta-peers-current"),
              "B: meta group: leader A reports the peer as offline"));
    CHECK(has(fixture.unmet("meta-quorum-without-node"),
              "would leave the 3-member meta group without a quorum (remaining: A)"));
  }

  TEST_CASE("a restarted server that was removed from the meta group is reported as missing") {
    JetStreamFixture fixture;  // its /healthz returns 200
    fixture.jetstream.peers = {"A", "B"};
    fixture.show_twice();
    CHECK(has(fixture.unmet("meta-peers-match"),
              "leads a meta group of 2: A, B, expected 3: A, B, D"));
    CHECK(has(fixture.unmet("meta-peers-current"), "D: not listed as a peer by meta leader A"));
  }

  TEST_CASE("a wrong meta group size matters only if it changes the quorum") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto&, auto& jsz) { jsz.meta_cluster->cluster_size = 2; });
    CHECK(fixture.is_met({"meta-peers-match"}));
    fixture.show_twice([](const auto&, auto& jsz) { jsz.meta_cluster->cluster_size = 4; });
    CHECK(
        has(gates::main_cause(fixture.evaluate({"meta-peers-match"})).hint, "check the log of A"));
  }

  TEST_CASE("a reused server name is reported as an extra meta peer that is not current") {
    JetStreamFixture fixture;
    fixture.jetstream.peers = {"A", "B", "D", "D"};
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") support::meta_peer(jsz, "D").current = false;
    });
    CHECK(has(fixture.unmet("meta-peers-match"), "a meta group of 4"));
    CHECK(has(fixture.unmet("meta-peers-current"), "not current"));
  }

  TEST_CASE("a temporary node with JetStream makes the meta group larger, one without does not") {
    JetStreamFixture fixture;
    fixture.cluster.change("C", [](auto& c) { c.up = true; });
    fixture.temp_expected = true;
    CHECK(fixture.is_met(kBack));
    fixture.jetstream.servers.push_back("C");
    fixture.jetstream.peers.push_back("C");
    fixture.show_twice();
    fixture.temp_expected = false;  // after its removal it remains a peer
    fixture.cluster.change("C", [](auto& c) { c.up = false; });
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") support::meta_peer(jsz, "C").offline = true;
    });
    CHECK(has(fixture.unmet("meta-peers-match"), "a meta group of 4: A, B, C, D"));
    CHECK(has(fixture.unmet("meta-peers-current"), "C: meta group"));
    CHECK(has(fixture.unmet("meta-quorum-without-node"), "expected 3 current peers"));
  }

  TEST_CASE("an unnamed peer after a restart counts as an existing peer") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") {
        jsz.meta_cluster->replicas.push_back(
            {.name = "Server name unknown at this time (peerID: 5SmMFq1i)", .current = true});
      }
    });
    CHECK(has(fixture.unmet("meta-peers-current"), "a peer without a name"));
  }

  TEST_CASE("the hint to remove a meta peer has its ID and the risk") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      jsz.meta_cluster->cluster_size = 4;
      if (node == "A") {
        jsz.meta_cluster->replicas.push_back(
            {.name = "Server name unknown at this time (peerID: C7B8kAbl)",
             .offline = true,
             .peer = "C7B8kAbl"});
      }
    });
    const auto ways = gates::main_cause(fixture.evaluate({"meta-peers-match"})).hint;
    CHECK(has(ways, "natsctl repair --remove-peer C7B8kAbl"));
    CHECK(has(ways, "would leave its R1 streams empty"));
    fixture.jetstream.peers = {"A", "B"};  // a missing peer is no reason to remove a server
    fixture.show_twice();
    const auto missing = gates::main_cause(fixture.evaluate({"meta-peers-match"})).hint;
    CHECK(has(missing, "start D"));
    CHECK_FALSE(has(missing, "remove-peer"));
  }

  TEST_CASE("queued API requests do not make the meta group unhealthy") {
    JetStreamFixture fixture;
    const auto waiting = [](std::uint64_t count) {
      return [count](const std::string& node, nats::Jsz& jsz) {
        if (node == "A") jsz.meta_cluster->pending = count;
      };
    };
    fixture.show(waiting(9));
    fixture.show(waiting(4));
    CHECK(fixture.is_met({"meta-peers-current"}));
    fixture.show(waiting(9));
    CHECK(fixture.is_met({"meta-peers-current"}));
  }

  TEST_CASE("a stream without a leader is unhealthy although every server is healthy") {
    JetStreamFixture fixture;
    fixture.stream().leader.clear();
    fixture.show_twice();
    CHECK(has(fixture.unmet("raft-groups-have-leader"),
              "stream APP/ORDERS has no leader: A reports none, B reports none, D reports none"));
    CHECK_FALSE(fixture.is_met({"raft-quorum-without-node"}));
  }

  TEST_CASE("a stopped leader counts as no leader") {
    JetStreamFixture fixture;
    fixture.stream().leader = "E";  // stopped; other servers report it for a while
    fixture.show_twice();
    CHECK(has(fixture.unmet("raft-groups-have-leader"), "A reports E"));
  }

  TEST_CASE("a group with fewer replicas than configured is unhealthy") {
    JetStreamFixture fixture;
    fixture.stream().copies = {"A", "B"};
    fixture.stream().consumers = {{}};
    fixture.show_twice();
    CHECK(has(fixture.unmet("replicas-complete"), "stream APP/ORDERS has 2 replicas, expected 3"));
    CHECK(has(fixture.unmet("replicas-complete"), "consumer APP/ORDERS/DUR has 2 replicas"));
  }
}
