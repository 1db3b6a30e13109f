// SPDX-License-Identifier: Apache-2.0
#include "canary/analysis.h"

#include "canary/locked_out.h"
#include "tests/support/fake_jetstream.h"
#include "tests/support/make_baseline.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using Names = std::vector<std::string>;

// A and B run the old version, and A leads ORDERS and the meta group.
struct BeforeRollout {
  support::FakeCluster cluster{{"A", "B", "D"}};
  support::FakeJetStream jetstream;
  support::FakeStream& orders = jetstream.streams.front();
  cluster::Baseline before = support::make_baseline(cluster.plan(), cluster.snapshot({}));
  base::WallTime time = base::WallTime() + 1h;
  canary::Analysis analysis;

  base::Time steady_time() const { return base::Time(time.time_since_epoch()); }

  void upgrade(const std::string& node) {
    cluster.change(node, [](auto& server) { server.restart("2.10.29"); });
  }

  // Every consumer is a watcher.
  cluster::Snapshot snapshot() {
    jetstream.show(cluster, [](const std::string&, nats::Jsz& jsz) {
      for (auto& consumer : jsz.account_details[0].stream_detail[0].consumer_detail) {
        consumer.config = {.ack_policy = "none"};
        consumer.push_bound = true;
      }
    });
    time += 1s;
    auto now = cluster.snapshot(steady_time());
    for (auto& [node, sample] : now.nodes) {
      if (!sample.varz) continue;
      sample.varz->start = base::WallTime() + 1h;
      sample.varz->now = time;
      sample.varz->jetstream.set("meta", base::Json::object({{"leader", jetstream.meta_leader}}));
    }
    return now;
  }

  void observe() { analysis.observe(snapshot(), before, "2.10.29"); }
};

// D is the canary.
struct Canary : BeforeRollout {
  std::string operation = "STREAM.INFO";
  std::int64_t arrived = 0;

  Canary() {
    upgrade("D");
    observe();
  }

  void add_call(const std::string& server,
                base::WallTime at,
                int error,
                const std::string& application = "shop") {
    analysis.add_call({{"APP", application, operation, "ORDERS"}, server, at, error});
  }

  // Each letter is the server that answers a request: upper case succeeds, lower case fails.
  void request(const std::string& servers) {
    for (const char server : servers)
      add_call(std::string(1, static_cast<char>(std::toupper(server))),
               time += 1s,
               std::islower(server) != 0 ? 10025 : 0);
    observe();
  }

  // Each character is a second: a letter is a new leader, + a stored publish, - a rejected one, and a dot is silence.
  void publish(const std::string& events) {
    for (const char event : events) {
      if (std::isupper(event) != 0) orders.leader = std::string(1, event);
      if (event == '+') orders.messages = ++orders.last;
      arrived += event == '+' || event == '-';
      observe();
      for (const auto* stream : analysis.quiet_streams())
        analysis.add_arrivals(stream->key(), {orders.leader, arrived, steady_time()});
    }
  }

  void elect_meta_leader(const std::string& node) {
    jetstream.meta_leader = node;
    observe();
  }

  void connect(const std::string& node, const std::string& name, base::nanoseconds age = {}) {
    analysis.add_connections(
        {{node, {.ip = "ip", .start = time - age, .name = name, .lang = "go"}}}, steady_time());
  }

  void reject(const std::string& node, const Names& instances) {
    before["A"].accepted_applications = {"shop-*"};
    cluster.change(node, [&](auto& server) {
      server.auth_results.rejected.clear();
      for (const auto& instance : instances)
        server.auth_results.rejected[instance + " (ip)"] = "shop-*";
    });
    observe();
  }

  std::string result() const {
    const auto suspicions = analysis.suspicions();
    if (suspicions.empty()) return analysis.new_errors().empty() ? "healthy" : "reported";
    const auto verdict = suspicions.front().verdict;
    if (verdict == canary::Verdict::regression) return "regression";
    return verdict == canary::Verdict::inconclusive ? "inconclusive" : "suspected";
  }
};

}  // namespace

TEST_SUITE("canary: requests") {
  TEST_CASE("a request is attributed to the version of the server that responds") {
    for (const auto& row : std::vector<Names>{{"ABDD", "healthy"},
                                              {"Ad", "suspected"},
                                              {"Addd", "inconclusive"},
                                              {"Adddb", "reported"},
                                              {"AdddABAdddAAA", "regression"}}) {
      Canary test;
      test.request(row[0]);
      CHECK_MESSAGE(test.result() == row[1], row[0]);
    }
  }

  TEST_CASE_FIXTURE(
      Canary, "a request validated by the meta leader passes only if a canary is the meta leader") {
    operation = "CONSUMER.CREATE";
    request("AADD");
    CHECK(analysis.describe_coverage() ==
          "Canary analysis: nothing verified; not covered: CONSUMER.CREATE by shop, 1 idle stream");
    elect_meta_leader("D");
    CHECK(analysis.expects_traffic());
    request("A");
    CHECK(analysis.describe_coverage() ==
          "Canary analysis: 1 request type passed; not covered: 1 idle stream");
  }

  TEST_CASE_FIXTURE(
      Canary, "an error from the meta leader is attributed to it, whichever server responds") {
    operation = "CONSUMER.CREATE";
    for (int round = 0; round < 2; ++round) {
      elect_meta_leader("D");
      request("ddd");
      elect_meta_leader("A");
      request("DDD");
    }
    CHECK(result() == "regression");
  }

  TEST_CASE_FIXTURE(Canary, "a request counts once its server's version at that time is known") {
    cluster.change("B", [](auto& b) { b.up = false; });
    add_call("unknown", time, 10025);
    add_call("A", time + 24h, 10025);
    add_call("B", time + 3s, 10025);
    observe();
    cluster.change("B", [](auto& b) { b.up = true; });
    observe();
    CHECK(result() == "healthy");
    upgrade("B");
    observe();
    CHECK(result() == "suspected");
    CHECK(analysis.servers_on(canary::Side::old_server) == std::set<std::string>{"A"});
  }

  TEST_CASE_FIXTURE(Canary, "a resumed run remembers which applications had successful requests") {
    analysis.assume_worked("APP/shop");
    request("ddd");
    CHECK(result() == "inconclusive");
  }

  TEST_CASE_FIXTURE(
      Canary, "the analysis waits for frequent requests, but not for a past burst to repeat") {
    request("AA");
    CHECK_FALSE(analysis.expects_traffic());
    CHECK(analysis.untested_streams() == Names{"APP/ORDERS"});
    publish("D........");  // the client may be waiting for a timeout
    CHECK(analysis.expects_traffic());
    CHECK(analysis.untested_streams().empty());
    publish(".....");
    CHECK_FALSE(analysis.expects_traffic());
  }

  TEST_CASE_FIXTURE(Canary, "clients cannot make the analysis track unlimited kinds of requests") {
    for (int i = 0; i < 10'100; ++i)
      add_call("D", time, 10025, std::to_string(i));
    observe();
    CHECK(analysis.new_errors().size() == 10'000);
  }
}

TEST_SUITE("canary: streams") {
  TEST_CASE("publishes fail only if they arrive while the stream stores nothing") {
    for (const auto& row : std::vector<Names>{{"++D++", "healthy"},
                                              {"++D..........A++", "healthy"},
                                              {"++D+-+--+-+", "healthy"},
                                              {"D-----", "healthy"},
                                              {"++D-.", "suspected"},
                                              {"++D+.---.", "inconclusive"},
                                              {"++D----A--", "healthy"},
                                              {"++D-----+-----", "healthy"},
                                              {"++D----A+++D----A+++", "regression"}}) {
      Canary test;
      test.publish(row[0]);
      CHECK_MESSAGE(test.result() == row[1], row[0]);
    }
  }

  TEST_CASE_FIXTURE(Canary, "a stream passes once a canary has stored a message as its leader") {
    publish("++");
    orders.leader = "D";
    publish("+");
    CHECK(analysis.describe_coverage() ==
          "Canary analysis: nothing verified; not covered: stream APP/ORDERS");
    CHECK(analysis.expects_traffic());
    publish("+");
    CHECK(analysis.describe_coverage() == "Canary analysis: 1 stream passed");
    CHECK_FALSE(analysis.expects_traffic());
  }

  TEST_CASE_FIXTURE(Canary,
                    "a stream that discards new messages may reject them only when it is full") {
    orders.settings.discard = "new";
    orders.settings.max_msgs = 102;
    publish("++D-----");
    CHECK(result() == "healthy");
    orders.settings.max_msgs = 1000;
    publish("-----");
    CHECK(result() == "inconclusive");
  }

  TEST_CASE_FIXTURE(Canary, "message counts from different subscriptions are not compared") {
    publish("++D.");
    analysis.add_arrivals("APP/ORDERS", {"other", 1000, steady_time()});
    CHECK_FALSE(analysis.has_publishes_in_flight());
    analysis.add_arrivals("APP/ORDERS", {"other", 1001, steady_time()});
    CHECK(analysis.has_publishes_in_flight());
  }

  TEST_CASE_FIXTURE(BeforeRollout,
                    "long-lived watchers are reported as missing until they are recreated") {
    orders.consumers = {
        {.name = "a"}, {.name = "b"}, {.name = "brief", .created = base::format_time(time)}};
    observe();
    upgrade("D");
    orders.consumers.resize(1);
    observe();
    CHECK(analysis.streams_missing_watchers() == Names{"APP/ORDERS (1 of 2)"});
    CHECK(analysis.suspicions().empty());
    orders.consumers.push_back({.name = "c", .created = base::format_time(time)});
    observe();
    CHECK(analysis.streams_missing_watchers().empty());
  }
}

TEST_SUITE("canary: logins") {
  TEST_CASE_FIXTURE(Canary, "applications and leaf nodes are untested until they reach a canary") {
    auto now = snapshot();
    now.nodes["A"].leafz =
        nats::Leafz{.leafs = {{.name = "edge-1", .is_spoke = false, .account = "APP"},
                              {.name = "hub", .is_spoke = true, .account = "APP"}}};
    now.nodes["D"].auth_results->accepted = {"billing"};
    analysis.observe(now, before, "2.10.29");
    for (const auto* name : {"shop", "billing", "natsctl requests"})
      connect("A", name);
    CHECK(analysis.untested_clients() == std::set<std::string>{"leaf node APP/edge-*", "shop"});
  }

  TEST_CASE_FIXTURE(
      Canary, "a rejection is a regression once the same client authenticates to an old server") {
    reject("D", {"shop-1"});
    CHECK(result() == "reported");
    cluster.change("A", [](auto& a) { a.clients = {"shop-2"}; });
    observe();
    connect("A", "shop-2");
    connect("A", "shop-1", 10min);
    CHECK(result() == "inconclusive");
    connect("A", "shop-1");
    CHECK(result() == "regression");
    CHECK(canary::find_locked_out(before, {}, "D").instances.empty());
  }

  TEST_CASE_FIXTURE(
      Canary, "clients that an old server also rejected are still ignored after its upgrade") {
    reject("D", {"shop-1", "shop-2"});
    CHECK(result() == "inconclusive");
    reject("A", {"shop-1", "shop-2"});
    upgrade("A");
    reject("A", {});
    CHECK(result() == "healthy");
  }
}
