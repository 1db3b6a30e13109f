// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// Servers A, B and D with JetStream, upgraded from one release to another, and the data of an
// application.
struct Cluster {
  TestbedOptions options;
  std::unique_ptr<Testbed> testbed;
  std::vector<std::string> urls;

  Cluster(const std::string& from, const std::string& to) {
    options.members = {"A", "B", "D"};
    options.from = Release::real(from);
    options.to = Release::real(to);
    options.jetstream = true;
    options.gate_timeout = "60s";
    testbed = std::make_unique<Testbed>(options);
    testbed->up();
    urls = base::split(testbed->urls(), ',');
  }

  void then_to(const std::string& line) {
    const auto next = Release::real(line);
    testbed->change_plan(
        fmt::format("version: {}, binary: {}", options.to.version, options.to.binary.string()),
        fmt::format("version: {}, binary: {}", next.version, next.binary.string()));
    options.to = next;
  }

  e2e::CommandOutput upgrade() const {
    return testbed->natsctl({"upgrade", "--yes", testbed->plan()});
  }
};

std::int64_t ack_floor(JetStreamClient& client,
                       const std::string& stream,
                       const std::string& name) {
  return client.api(fmt::format("CONSUMER.INFO.{}.{}", stream, name))["ack_floor"]["stream_seq"]
      .integer(-1);
}

// Parses the number of streams that each server leads after an upgrade: "stream
// leaders: A 2, B 3, D 2".
std::vector<int> leads(const std::string& result) {
  constexpr std::string_view kWords = "stream leaders: ";
  const auto at = result.rfind(kWords);
  if (at == std::string::npos) return {};
  std::vector<int> counts;
  for (const auto& each : base::split(result.substr(at, result.find_first_of(";\n", at) - at), ','))
    counts.push_back(std::stoi(each.substr(each.rfind(' '))));
  return counts;
}

constexpr int kMessages = 50;

void fill(JetStreamClient& client) {
  client.make_stream("ORDERS", 3);
  client.make_stream("WORK", 3, R"({"retention":"workqueue"})");
  client.make_stream("KV_CONF",
                     3,
                     R"({"subjects":["$KV.CONF.>"],"max_msgs_per_subject":1,)"
                     R"("allow_rollup_hdrs":true,"deny_delete":true})");
  client.make_stream("SINGLE", 1);
  client.make_stream("CACHE", 1, R"({"storage":"memory"})");
  client.make_consumer("ORDERS", "READER");
  client.make_consumer("WORK", "WORKER");
  for (int i = 0; i < kMessages; ++i) {
    for (const auto* subject : {"ORDERS.1", "WORK.1", "SINGLE.1", "CACHE.1", "$KV.CONF.a"})
      REQUIRE(client.publish(subject));
  }
  client.work("ORDERS", "READER", 20, 10);  // ten messages remain unacknowledged
  client.work("WORK", "WORKER", 20, 20);
}

// The test is skipped unless $NATS_SERVERS has both series.
void check_upgrade_to_next_series(const std::string& from, const std::string& to) {
  Cluster cluster(from, to);
  JetStreamClient client(cluster.urls);
  fill(client);
  e2e::Traffic traffic(cluster.urls, "ORDERS.2");
  const auto result = cluster.upgrade();
  REQUIRE_MESSAGE(result.exit_code == 0, result.text);
  for (const auto& node : cluster.options.members)
    CHECK(cluster.testbed->version(node) == cluster.options.to.version);
  const int taken = traffic.finish();
  CHECK(client.state("ORDERS")["messages"].integer() >= kMessages + taken);
  CHECK(ack_floor(client, "ORDERS", "READER") == 10);
  CHECK(client.state("WORK")["messages"].integer() == kMessages - 20);
  for (const auto* stream : {"SINGLE", "CACHE"})
    CHECK(client.state(stream)["messages"].integer() == kMessages);
}

}  // namespace

TEST_SUITE("e2e: jetstream") {
  TEST_CASE("nats-server 2.11 is upgraded to 2.12 under traffic, and keeps every message") {
    check_upgrade_to_next_series("2.11", "2.12");
  }

  TEST_CASE("nats-server 2.12 is upgraded to 2.14 under traffic, and keeps every message") {
    check_upgrade_to_next_series("2.12", "2.14");
  }

  TEST_CASE("nats-server 2.14 is upgraded to 2.15 under traffic, and keeps every message") {
    check_upgrade_to_next_series("2.14", "2.15");
  }

  TEST_CASE("slow: no replica of a busy work queue keeps acknowledged messages across 2.11") {
    Cluster cluster("2.10", "newest");
    JetStreamClient client(cluster.urls);
    client.make_stream("WORK", 3, R"({"retention":"workqueue"})");
    client.make_consumer("WORK", "WORKER", R"({"ack_wait":1000000000})");
    cluster.testbed->accept({"series-skipped"});
    net::ConnectSettings settings;
    settings.servers = cluster.urls;
    const auto opened = net::NatsConnection::open(settings);
    REQUIRE(opened);
    auto& connection = **opened;
    REQUIRE(connection.subscribe("jobs", "", [&](const net::Message& job) {
      if (!job.reply.empty()) static_cast<void>(connection.publish(job.reply, "+ACK"));
    }));
    std::jthread worker([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        static_cast<void>(connection.publish("WORK.1", "x"));
        static_cast<void>(connection.publish(
            "$JS.API.CONSUMER.MSG.NEXT.WORK.WORKER", R"({"batch":9,"no_wait":true})", "jobs"));
        std::this_thread::sleep_for(std::chrono::milliseconds(20));  // its rate
      }
    });
    const auto result = cluster.upgrade();
    worker = {};
    REQUIRE_MESSAGE(result.exit_code == 0, result.text);
    const auto state = client.state("WORK");
    REQUIRE(state["first_seq"].integer() > 20);
    for (const auto& node : cluster.options.members) {
      support::eventually(node + " has the messages of the leader", [&] {
        return cluster.testbed->varz(node)["jetstream"]["stats"]["storage"].integer() ==
               client.state("WORK")["bytes"].integer();
      });
    }
  }

  TEST_CASE("2.9 to 2.10 to 2.15 under traffic: no JetStream message is lost or reappears") {
    Cluster cluster("2.9", "2.10");
    JetStreamClient client(cluster.urls);
    fill(client);
    cluster.testbed->change_plan(
        "policy: {", "policy: { jetstream: { keep_online: [], rebalance_leaders: true },");
    const auto refused = cluster.upgrade();  // the loss of CACHE is not accepted yet
    CHECK_MESSAGE(refused.exit_code == 3, refused.text);
    CHECK(support::finds(refused.text, "short-outage", "$G/SINGLE"));
    CHECK(support::finds(refused.text, "memory-only-data", "$G/CACHE"));
    // This test creates no mirror, and publishes without headers.
    cluster.testbed->accept({"stream-offline:SINGLE",  // once the applications are connected
                             "memory-only-data:CACHE",
                             "series-skipped",
                             "no-rollback",
                             "duplicate-messages"});

    e2e::Traffic traffic(cluster.urls, "ORDERS.2");
    for (const std::string line : {"2.10", "newest"}) {
      CAPTURE(line);
      if (line == "newest") cluster.then_to(line);
      const auto result = cluster.upgrade();
      CAPTURE(result.text);
      REQUIRE(result.exit_code == 0);
      for (const auto& node : cluster.options.members)
        CHECK(cluster.testbed->version(node) == cluster.options.to.version);
      const auto led = leads(result.text);
      REQUIRE(led.size() == 3);
      CHECK(led[0] + led[1] + led[2] == client.api("STREAM.NAMES")["total"].integer());
      // Servers before 2.11 choose the next leader themselves, so they need luck.
      if (line == "newest") CHECK(std::ranges::max(led) - std::ranges::min(led) <= 1);
      const auto report = cluster.testbed->natsctl({"report"}).text;
      CHECK(report.find("peers A, B, D unchanged") != std::string::npos);
      // The loss is reported. The second run finds the stream empty, but cannot vouch for it.
      const auto reported =
          line == "2.10"
              ? fmt::format("after; stream $G/CACHE: last sequence was {}, now 0\n", kMessages)
              : std::string(
                    "after; stream $G/CACHE was not verified because memory-only-data was "
                    "accepted\n");
      CHECK(report.find(reported) != std::string::npos);
    }
    const int taken = traffic.finish();
    CHECK(taken > 0);
    const auto orders = client.state("ORDERS");
    CHECK(orders["messages"].integer() >= kMessages + taken);
    CHECK(orders["messages"].integer() == orders["last_seq"].integer());
    CHECK(ack_floor(client, "ORDERS", "READER") == 10);
    CHECK(client.state("WORK")["messages"].integer() == kMessages - 20);
    CHECK(client.state("KV_CONF")["last_seq"].integer() == kMessages);
    CHECK(client.state("SINGLE")["messages"].integer() == kMessages);
  }
}
