// SPDX-License-Identifier: Apache-2.0
#include "cluster/data_loss.h"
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
    return gates::evaluate({"no-stream-data-lost"}, {plan, step, seen, before, clock.now(), false});
  }

  std::string losses() { return sentences(results()); }

  void remove_oldest(std::uint64_t count) {
    stream().first += count;
    stream().messages -= count;
  }

  void publish(std::uint64_t count) {
    stream().last += count;
    stream().messages += count;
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
                    "an API request may delete a stream even with deny_delete and deny_purge") {
    configure = [](auto& orders) { orders.config.deny_delete = orders.config.deny_purge = true; };
    stop();
    SUBCASE("the stream") {
      jetstream.streams.erase(jetstream.streams.begin());
    }
    SUBCASE("its consumer") {
      stream().consumers.clear();
    }
    api["D"].total = 1;
    start();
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

  TEST_CASE_FIXTURE(Restart, "one API request explains the changes to only one stream") {
    stop();
    remove_oldest(100);
    api["D"].total = 1;
    start();
    CHECK(losses() == "");
    jetstream.streams.pop_back();
    start();
    CHECK(results().size() == 2);
  }

  TEST_CASE_FIXTURE(
      Restart, "API requests do not explain missing messages with deny_delete and deny_purge") {
    configure = [](auto& orders) { orders.config.deny_delete = orders.config.deny_purge = true; };
    stop();
    remove_oldest(30);
    api["D"].total = 9;
    start();
    CHECK(has(losses(), "is missing 30"));
  }

  TEST_CASE_FIXTURE(
      Restart,
      "deletions just before a stop are not losses if applications made similar ones earlier") {
    jetstream.streams.push_back({.name = "JOB", .copies = {"D"}, .leader = "D", .replicas = 1});
    jetstream.streams.push_back({.name = "KEPT", .copies = {"D"}, .leader = "D", .replicas = 1});
    stream().consumers.push_back({.name = "SESSION"});
    stop([&] {
      remove_oldest(10);
      stream().consumers.pop_back();
      jetstream.streams.pop_back();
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
    SUBCASE("a rollup") {
      limits.allow_rollup_hdrs = true;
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
    CHECK(has(losses(), "APP/ORDERS lost data"));
    plan.policy.accept.add("data-lost");
    CHECK(losses() == "");
  }
}
