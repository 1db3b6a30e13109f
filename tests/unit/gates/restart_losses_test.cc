// SPDX-License-Identifier: Apache-2.0
#include "cluster/data_loss.h"
#include "cluster/removal_log.h"
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;
using namespace std::chrono_literals;

namespace {

using Risks = std::vector<std::string>;

// D has the only replica of ORDERS and of OTHER. A test stops it, changes what it holds, and starts it.
struct Restart : JetStreamFixture {
  static constexpr const char* kAnHourAgo = "2026-01-01T11:00:00Z";
  static constexpr const char* kAfterTheStop = "2026-01-01T12:00:30Z";

  bool is_standalone = true;
  std::map<std::string, nats::JetStreamApi> api;
  std::function<void(nats::StreamDetail&)> configure = [](auto&) {};
  std::shared_ptr<const cluster::JetStreamSample> recovered;
  std::shared_ptr<cluster::RemovalLog> log = std::make_shared<cluster::RemovalLog>();
  base::nanoseconds sample_age{};

  Restart()
      : JetStreamFixture({{.copies = {"D"}, .leader = "D", .replicas = 1, .consumers = {{}}},
                          {.name = "OTHER", .copies = {"D"}, .leader = "D", .replicas = 1}}) {
    step.action = "wait";
    jetstream.now = *base::parse_time("2026-01-01T12:00:00Z");
    cluster.change("A", [](auto& a) { a.clients = {"shop"}; });
  }

  void report() {
    show_twice([&](const std::string& node, nats::Jsz& jsz) {
      jsz.server_id = cluster.state_of(node).id;
      jsz.api = api[node];
      if (is_standalone) jsz.meta_cluster.reset();
      for (auto& detail : jsz.account_details[0].stream_detail) {
        detail.state.bytes = 100 * detail.state.messages;
        detail.state.first_ts = detail.state.last_ts = kAnHourAgo;
        if (detail.name == "ORDERS") configure(detail);
      }
    });
  }

  // `earlier` is what applications do between the start of the run and the stop.
  void stop(const std::function<void()>& earlier = [] {}) {
    api["D"].total = 500;
    report();
    before = support::make_baseline(plan, now());
    earlier();
    report();
    before["D"].at_stop =
        cluster::make_later_baseline(now(), *before[cluster::kWholeCluster].jetstream);
    api["D"] = {};
  }

  void start() {
    cluster.change("D", [](auto& d) { d.restart("2.10.29"); });
    jetstream.now += 1min;
    report();
    recovered = now().nodes.at("D").jetstream;
  }

  std::vector<gates::ConditionResult> results() {
    auto seen = now();
    seen.nodes.at("D").jetstream_first = recovered;
    seen.nodes.at("D").varz->start = jetstream.now;
    seen.removals = log;
    return gates::evaluate({"no-stream-data-lost"},
                           {plan, step, seen, before, clock.now() + sample_age, false});
  }

  std::string losses() { return sentences(results()); }

  // What the restarted server answers about ORDERS.
  void answer(cluster::StoreCheck check) {
    check.server_id = cluster.state_of("D").id;
    check.is_answered = true;
    log->stores.add("APP/ORDERS", check);
  }

  void remove_oldest(std::uint64_t count) {
    stream().first += count;
    stream().messages -= count;
  }

  void publish(std::uint64_t count) {
    stream().last += count;
    stream().messages += count;
  }
};

// natsctl receives the API advisories of a cluster.
struct ObservedRestart : Restart {
  bool is_connected = true;

  ObservedRestart() {
    is_standalone = false;
    const auto seen = now();
    const auto groups = cluster::raft_groups(seen);
    log->remember_settings(groups);
    log->watch(groups.begin()->second, jetstream.now, [this] { return is_connected; });
    request("INFO");
  }

  void request(const std::string& subject, const std::string& response = "{}") {
    const auto advisory = base::Json::object({{"timestamp", base::format_time(jetstream.now)},
                                              {"server", cluster.state_of("D").id},
                                              {"subject", "$JS.API." + subject},
                                              {"response", response}});
    log->add("", "APP", advisory.dump());
  }
};

}  // namespace

TEST_SUITE("gates: losses in a restart") {
  TEST_CASE_FIXTURE(Restart,
                    "data missing after a restart counts as lost, despite later API requests") {
    stop();
    std::string expected;
    std::string risk = "data-lost:APP/ORDERS";
    SUBCASE("a stream") {
      jetstream.streams.erase(jetstream.streams.begin());
      expected = "D: stream APP/ORDERS is gone";
    }
    SUBCASE("a consumer") {
      stream().consumers.clear();
      expected = "consumer APP/ORDERS/DUR is gone";
      risk += "/DUR";
    }
    SUBCASE("messages") {
      stream().messages -= 30;
      publish(50);
      expected = "stream APP/ORDERS is missing 30 of its 100 messages";
    }
    api["D"] = {.total = 2, .errors = 2};  // a failed request changes nothing
    start();
    api["D"].total = 20;
    report();
    CHECK(has(losses(), expected));
    REQUIRE(results().size() == 1);
    CHECK(results()[0].is_damage);
    CHECK(results()[0].risks == Risks{risk});
    plan.policy.accept.add(risk);
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart, "a server that has not restarted yet has lost nothing") {
    stop();
    remove_oldest(30);
    report();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart,
                    "a server that never becomes healthy is compared after its restart step") {
    stop();
    remove_oldest(30);
    start();
    recovered.reset();
    CHECK(has(losses(), "is missing 30"));
    step.action = "restart-node";
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart,
                    "a stream that has lost its newest messages needs only one acceptance") {
    stop();
    stream().last = stream().messages = 50;
    start();
    REQUIRE(results().size() == 1);
    CHECK(results()[0].risks == Risks{"stream-damaged:APP/ORDERS"});
  }

  TEST_CASE_FIXTURE(Restart, "deleting every R1 stream of a cluster is not a lost store") {
    is_standalone = false;
    stop();
    jetstream.streams.clear();
    start();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart, "the number of API requests does not explain missing R1 data") {
    stop();
    remove_oldest(30);
    api["D"].total = 9;
    start();
    CHECK(has(losses(), "is missing 30"));
  }

  TEST_CASE_FIXTURE(ObservedRestart, "only a request for that stream explains missing messages") {
    SUBCASE("one replica") {}
    SUBCASE("three replicas") {
      stream() = {};
    }
    stop([&] { remove_oldest(10); });
    remove_oldest(30);
    api["A"].total = api["D"].total = 9;
    for (const auto* harmless : {"STREAM.INFO.ORDERS",
                                 "STREAM.PURGE.OTHER",
                                 "STREAM.UPDATE.ORDERS",
                                 "STREAM.PURGE.ORDERS"})
      request(harmless);
    request("STREAM.MSG.DELETE.ORDERS");
    request("STREAM.PURGE.ORDERS", R"({"error": {"code": 500, "err_code": 10110}})");
    start();
    CHECK(has(losses(), "stream APP/ORDERS is missing"));
    request("STREAM.PURGE.ORDERS", R"({"purged": 29})");
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(ObservedRestart,
                    "a request that natsctl missed explains only what the server has not lost") {
    stop();
    remove_oldest(30);
    SUBCASE("it preceded the route to natsctl's server") {
      api["D"].total = 1;
    }
    SUBCASE("it got no response, and was repeated") {
      request("STREAM.PURGE.ORDERS", R"({"success": true, "purged": 0})");
    }
    start();
    CHECK(has(losses(), "is missing 30 of its 100 messages, and natsctl cannot tell why"));
    answer({.would_report_loss = true});
    CHECK(losses() == "");
    answer({.would_report_loss = true, .lost = 30});
    CHECK(has(losses(), "is missing 30 of its 100 messages, expected no data loss"));
  }

  TEST_CASE_FIXTURE(Restart, "a request that natsctl missed does not explain the first hole") {
    stop();
    stream().messages -= 30;
    api["D"].total = 9;
    start();
    answer({.would_report_loss = true});  // but its index was gone too
    CHECK(has(losses(), "is missing 30 of its 100 messages, and natsctl cannot tell why"));
  }

  TEST_CASE_FIXTURE(Restart, "a request that natsctl missed explains a hole after earlier ones") {
    stop([&] { stream().messages -= 1; });
    stream().messages -= 30;
    api["D"].total = 9;
    start();
    answer({.would_report_loss = true});
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(ObservedRestart, "messages are lost if natsctl has seen every request") {
    stop();
    remove_oldest(30);
    api["D"].total = 1;
    start();
    request("STREAM.INFO.ORDERS");
    answer({.would_report_loss = true});
    CHECK(has(losses(), "is missing 30 of its 100 messages, expected no data loss"));
  }

  TEST_CASE_FIXTURE(ObservedRestart, "allowing TTLs or rollups explains nothing by itself") {
    SUBCASE("TTLs") {
      stream().settings.allow_msg_ttl = true;
    }
    SUBCASE("rollups") {
      stream().settings.allow_rollup_hdrs = true;
    }
    stop();
    stream().messages -= 30;
    publish(50);
    start();
    CHECK(has(losses(), "is missing 30"));
    answer({.missing = 12});
    CHECK(has(losses(), "is missing at least 12 messages"));
    answer({});
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(ObservedRestart,
                    "a replica may expire messages only shortly before the others") {
    stream() = {};
    stream().settings.allow_msg_ttl = true;
    stop();
    configure = [&](auto& orders) {
      const auto& peers = orders.cluster->replicas;
      if (!std::ranges::contains(peers, "D", &nats::RaftPeer::name)) orders.state.messages = 70;
    };
    start();
    REQUIRE(results().size() == 1);
    CHECK(results()[0].risks == Risks{"stream-damaged:APP/ORDERS"});
    CHECK_FALSE(results()[0].is_damage);
    jetstream.now += 5s;
    report();
    CHECK(results()[0].is_damage);
    stream().messages = 70;
    report();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart, "the deletion of other streams does not explain a missing one") {
    jetstream.streams.push_back({.name = "THIRD", .copies = {"D"}, .leader = "D", .replicas = 1});
    stop([&] { jetstream.streams.pop_back(); });
    jetstream.streams[0].name = "NEXT";
    start();
    CHECK(has(losses(), "stream APP/ORDERS is gone, and natsctl cannot tell why"));
  }

  TEST_CASE_FIXTURE(ObservedRestart,
                    "a stream that another server leads is not deleted without an advisory") {
    stream() = {};
    stop([&] { jetstream.streams.pop_back(); });
    jetstream.streams.clear();
    start();
    CHECK(has(losses(), "stream APP/ORDERS is gone"));
  }

  TEST_CASE_FIXTURE(ObservedRestart, "a purge explains only about as many messages as it reports") {
    stop();
    remove_oldest(60);
    request("STREAM.PURGE.ORDERS", R"({"success": true, "purged": 2})");
    start();
    CHECK(has(losses(), "stream APP/ORDERS is missing 38 of its 100 messages"));
    request("STREAM.PURGE.ORDERS", R"({"success": true, "purged": 58})");
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(ObservedRestart,
                    "the deletion of other streams does not explain an empty one") {
    stop([&] { jetstream.streams.pop_back(); });
    stream().first = stream().last = stream().messages = 0;
    stream().created = kAfterTheStop;
    start();
    CHECK(has(losses(), "is missing 100 of its 100 messages"));
    request("STREAM.CREATE.ORDERS");  // after a deletion that got no response
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(ObservedRestart, "deletions and changed limits explain missing data") {
    stop();
    SUBCASE("messages") {
      remove_oldest(30);
      for (int i = 0; i < 30; ++i)
        request("STREAM.MSG.DELETE.ORDERS");
    }
    SUBCASE("a lower limit") {
      remove_oldest(30);
      request("STREAM.UPDATE.ORDERS", R"({"config": {"max_msgs_per_subject": 1}})");
    }
    SUBCASE("a stream") {
      jetstream.streams.erase(jetstream.streams.begin());
      request("STREAM.DELETE.ORDERS");
    }
    SUBCASE("a consumer, at the second attempt") {
      stream().consumers.clear();
      request("CONSUMER.DELETE.ORDERS.DUR", R"({"error": {"code": 404}})");
    }
    start();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(ObservedRestart, "a purge long after the restart does not explain a loss") {
    stop();
    remove_oldest(30);
    start();
    jetstream.now += 10s;
    request("STREAM.PURGE.ORDERS");
    CHECK(has(losses(), "is missing 30"));
  }

  TEST_CASE_FIXTURE(ObservedRestart, "a loss is final only after its advisory could have arrived") {
    stream() = {};
    stop();
    stream().consumers.clear();
    remove_oldest(30);
    ++api["A"].total;
    start();
    REQUIRE(results().size() == 1);
    CHECK_FALSE(results()[0].is_damage);
    SUBCASE("the subscription has lasted") {
      sample_age = 2s;
      plan.policy.gates.max_sample_age = 10s;
      CHECK(results()[0].is_damage);
    }
    SUBCASE("the subscription has ended, so a request may have been missed") {
      is_connected = false;
      CHECK(losses() == "");
    }
  }

  TEST_CASE_FIXTURE(
      Restart,
      "deletions just before a stop are not losses if applications made similar ones earlier") {
    stop([&] {
      remove_oldest(10);
      stream().consumers.push_back({.name = "SESSION", .created = "2026-01-01T12:00:01Z"});
      jetstream.streams.push_back({.name = "JOB",
                                   .copies = {"D"},
                                   .leader = "D",
                                   .replicas = 1,
                                   .created = "2026-01-01T12:00:01Z"});
      jetstream.now += 5s;
    });
    remove_oldest(10);
    stream().consumers.pop_back();
    jetstream.streams.pop_back();
    start();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart, "a limit explains removed messages only if it was reached") {
    nats::StreamSettings limits{.retention = "limits", .storage = "file", .num_replicas = 1};
    configure = [&](auto& orders) { orders.config = limits; };
    std::function<void()> reach = [&] { publish(30); };
    SUBCASE("max_msgs") {
      limits.max_msgs = 100;
    }
    SUBCASE("max_bytes") {
      limits.max_bytes = 10'050;
    }
    SUBCASE("max_msgs_per_subject") {
      limits.max_msgs_per_subject = 1;
    }
    SUBCASE("max_age") {
      limits.max_age = 2h;
      reach = [&] { jetstream.now += 1h; };
    }
    stop();
    remove_oldest(30);
    start();
    CHECK(has(losses(), "is missing 30"));
    reach();
    report();
    auto seen = now();
    recovered = seen.nodes.at("D").jetstream;
    before["D"].at_stop->taken = jetstream.now;
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart, "a work queue may remove only what it has delivered") {
    stream().retention = "workqueue";
    stop();
    remove_oldest(30);
    start();
    CHECK(has(losses(), "is missing 20"));
    stream().consumers[0].delivered = 30;
    start();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(Restart, "the expiry of an inactive consumer and its messages is not a loss") {
    stream().retention = "interest";
    configure = [](auto& orders) {
      if (orders.consumer_detail.size() == 2)
        orders.consumer_detail[1].config.inactive_threshold = 5s;
    };
    stream().consumers = {{.delivered = 0, .ack_floor = 0}, {.name = "SHORT"}};
    stop();
    stream().consumers.pop_back();
    remove_oldest(50);
    start();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(
      Restart, "no loss is reported for a memory stream or if the loss of the store is accepted") {
    SUBCASE("memory") {
      stream().storage = "memory";
    }
    SUBCASE("store") {
      plan.policy.accept.add("store-not-persistent:ORDERS");
    }
    stop();
    jetstream.streams.erase(jetstream.streams.begin());
    start();
    CHECK(losses() == "");
  }

  TEST_CASE_FIXTURE(
      Restart, "a missing consumer in a cluster is lost unless a client could have deleted it") {
    is_standalone = false;
    bool is_lost = false;
    SUBCASE("with a client") {
      stop();
    }
    cluster.change("A", [](auto& a) { a.clients.clear(); });
    SUBCASE("with a request to another server") {
      stop();
      ++api["B"].total;
    }
    SUBCASE("with neither") {
      stop();
      is_lost = true;
    }
    stream().consumers.clear();
    start();
    CHECK(has(losses(), "DUR is gone") == is_lost);
  }

  TEST_CASE_FIXTURE(Restart, "messages that vanish on all replicas without a request are lost") {
    is_standalone = false;
    stream() = {};
    bool is_lost = false;
    SUBCASE("the stopped server led the stream, and may have answered one") {
      stream().leader = "D";
      stop();
    }
    SUBCASE("its leader has answered one") {
      stop();
      ++api["A"].total;
    }
    SUBCASE("neither") {
      stop();
      is_lost = true;
    }
    remove_oldest(30);
    start();
    CHECK(has(losses(), "is missing 30 of its 100 messages") == is_lost);
  }

  TEST_CASE_FIXTURE(Restart,
                    "work queue removals that exceed the deliveries are recorded in the baseline") {
    stream().retention = "workqueue";
    configure = [](auto& orders) {
      orders.config.allow_rollup_hdrs = orders.config.allow_msg_schedules = true;
      orders.consumer_detail[0].config.filter_subject = "due";
    };
    stop();
    std::uint64_t expected = 0;
    SUBCASE("schedules were due, and were acknowledged") {
      remove_oldest(15);
    }
    SUBCASE("the others are gone, too") {
      remove_oldest(100);
      expected = 85;
    }
    publish(5);
    stream().consumers[0].delivered += 5;
    report();
    const auto& first = *before[cluster::kWholeCluster].jetstream;
    const auto middle = cluster::make_later_baseline(now(), first, before["D"].at_stop);
    publish(1000);  // which does not hide it
    report();
    CHECK(cluster::make_later_baseline(now(), first, middle).streams.at("APP/ORDERS").removed ==
          expected);
  }

  TEST_CASE_FIXTURE(Restart, "a stream that the meta group has created again is lost") {
    is_standalone = false;
    stop();
    stream().first = stream().last = stream().messages = 0;
    stream().created = kAfterTheStop;
    start();
    CHECK(has(losses(), "is missing 100 of its 100 messages"));
  }

  TEST_CASE_FIXTURE(Restart, "a loss that stopped the run is reported until it is accepted") {
    stop();
    start();
    before["D"].lost = {"APP/ORDERS"};
    CHECK(has(losses(), "APP/ORDERS has been missing data since the restart"));
    plan.policy.accept.add("data-lost");
    CHECK(losses() == "");
  }
}
