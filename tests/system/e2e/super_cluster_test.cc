// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/text.h"
#include "cluster/interest.h"
#include "cluster/io/fetch_interest.h"
#include "cluster/io/http_monitoring_client.h"
#include "nats/config_parser.h"
#include "nats/url.h"
#include "net/nats_connection.h"
#include "net/port_check.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <mutex>
#include <set>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::JetStreamClient;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

TestbedOptions two_clusters_and_a_leaf() {
  TestbedOptions options;
  options.members = {"EA", "EB", "EC", "WA", "WB", "L"};
  options.clusters = {
      {"EA", "EAST"}, {"EB", "EAST"}, {"EC", "EAST"}, {"WA", "WEST"}, {"WB", "WEST"}};
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  options.jetstream = true;
  options.accepted = {"no-rollback"};
  options.users = e2e::two_accounts("jetstream: enabled, ");
  options.gate_timeout = "60s";
  options.plan = "probe: { rate: 50, max_gap: 30s }\n";
  return options;
}

// Polls which servers refuse connections, and records all pairs that do so at the same time.
class OutageRecorder {
 public:
  OutageRecorder(const Testbed& testbed, const std::vector<std::string>& nodes)
      : thread_([this, &testbed, nodes](const std::stop_token& stop) {
          while (!stop.stop_requested()) {
            for (const auto& node : nodes) {
              if (!is_down(testbed, node)) continue;
              for (const auto& other : nodes) {
                // Down before and after the other one was: both were down at the same time.
                if (other != node && is_down(testbed, other) && is_down(testbed, node)) {
                  const std::lock_guard lock(mutex_);
                  pairs_.insert(node + " and " + other);
                }
              }
            }
          }
        }) {}

  std::set<std::string> pairs() {
    thread_.request_stop();
    if (thread_.joinable()) thread_.join();
    return pairs_;
  }

 private:
  static bool is_down(const Testbed& testbed, const std::string& node) {
    std::this_thread::sleep_for(std::chrono::milliseconds(2));  // poll interval
    return net::refuses_connections({"127.0.0.1", testbed.monitor_port(node)},
                                    std::chrono::seconds(1));
  }

  std::mutex mutex_;
  std::set<std::string> pairs_;
  std::jthread thread_;  // last member: stopped first
};

// Returns the members in the order in which the preview lists them.
std::vector<std::string> node_order_in(const std::string& text, std::vector<std::string> members) {
  std::sort(members.begin(), members.end(), [&](const auto& a, const auto& b) {
    return text.find(a + "/move-clients") < text.find(b + "/move-clients");
  });
  return members;
}

// Returns /gatewayz of the server with this config, or nothing until it answers.
std::optional<base::Json> gatewayz_by(const std::filesystem::path& config) {
  const auto text = base::read_file(config);
  if (!text) return std::nullopt;
  const auto parsed = nats::parse_config(*text, config);
  const auto* http = parsed ? parsed->find("http") : nullptr;
  if (http == nullptr) return std::nullopt;
  const auto address = nats::HostPort::parse(http->as_text());
  if (!address || net::refuses_connections({address->host, address->port}, std::chrono::seconds(1)))
    return std::nullopt;
  try {
    return support::http_get(address->port, "/gatewayz").json();
  } catch (const support::WireError&) {
    return std::nullopt;
  }
}

// Two clusters of nats-brokers, with a temporary node for the first one.
TestbedOptions two_clusters_of_brokers() {
  TestbedOptions options;
  options.members = {"EA", "EB", "WA", "WB"};
  options.clusters = {{"EA", "EAST"}, {"EB", "EAST"}, {"WA", "WEST"}, {"WB", "WEST"}};
  options.users = e2e::two_accounts();
  options.gate_timeout = "60s";
  options.plan = "probe: { rate: 50, max_gap: 30s }\n";
  return options;
}

// Upgrades with a temporary node in the first cluster, and checks that neither cluster retains a
// gateway to it.
void upgrade_through_c(const TestbedOptions& options) {
  Testbed testbed(options);
  testbed.up();
  testbed.change_plan("use: never", "use: always");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  REQUIRE(result.exit_code == 0);
  for (const auto& [node, cluster] : options.clusters) {
    CAPTURE(node);
    CHECK(testbed.version(node) == options.to.version);
    const std::string other = cluster == "EAST" ? "WEST" : "EAST";
    const auto gateways = support::http_get(testbed.monitor_port(node), "/gatewayz").json();
    CHECK(gateways["outbound_gateways"].find(other) != nullptr);
    // One from each of the other cluster's two servers, and none from the temporary node.
    CHECK(gateways["inbound_gateways"][other].items().size() <= 2);
  }
  const auto report = testbed.natsctl({"report"}).text;
  CAPTURE(report);
  CHECK(report.find("handover subscribers lost 0") != std::string::npos);
}

}  // namespace

TEST_SUITE("e2e: super-cluster") {
  TEST_CASE("slow: a super-cluster of brokers is rehearsed with its gateways") {
    Testbed testbed(two_clusters_of_brokers());
    testbed.up();
    const auto dir = testbed.path("tmp");
    std::filesystem::create_directories(dir);
    ::setenv("TMPDIR", dir.c_str(), 1);
    testbed.change_plan("use: never", "use: always");
    auto running = testbed.start_natsctl({"rehearse", testbed.plan()});
    ::unsetenv("TMPDIR");
    bool joined = false;
    support::eventually(
        "a server of the replica has a gateway to the other cluster, or it is over",
        [&] {
          for (const auto& each : std::filesystem::directory_iterator(dir)) {
            const auto page = gatewayz_by(each.path() / "EA.conf");
            joined = joined || (page && (*page)["outbound_gateways"].find("WEST") != nullptr);
          }
          return joined || running->ended();
        },
        std::chrono::seconds(60));
    CHECK(joined);
    const auto result = running->wait();
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(result.has("handover subscribers lost 0"));
    CHECK(std::filesystem::is_empty(dir));
  }

  TEST_CASE("subscriptions that are missing from the interest of a remote gateway are detected") {
    for (const std::string release : {"2.10", "newest"}) {
      CAPTURE(release);
      TestbedOptions options;
      options.members = {"E", "W"};
      options.clusters = {{"E", "EAST"}, {"W", "WEST"}};
      options.from = options.to = Release::real(release);
      options.users = e2e::two_accounts();
      const Testbed testbed(options);
      testbed.up();
      const auto fetch = [&](const std::string& node) {
        cluster::HttpMonitoringClient server({"127.0.0.1", testbed.monitor_port(node)});
        const auto interest = cluster::fetch_interest(server);
        REQUIRE_MESSAGE(interest, interest.error().what);
        return *interest;
      };
      const auto outdated = fetch("W");
      net::ConnectSettings settings;
      settings.servers = {fmt::format("nats://127.0.0.1:{}", testbed.client_port("E"))};
      const auto client = net::NatsConnection::open(settings);
      REQUIRE(client);
      REQUIRE((*client)->subscribe("orders", "", [](const auto&) {}));
      REQUIRE((*client)->subscribe("jobs", "workers", [](const auto&) {}));
      REQUIRE((*client)->flush(std::chrono::seconds(5)));
      CHECK(cluster::missing_interest({{"E", fetch("E")}, {"W", outdated}}).size() == 2);
      support::eventually("W knows both", [&] {
        return cluster::missing_interest({{"E", fetch("E")}, {"W", fetch("W")}}).empty();
      });
    }
  }

  TEST_CASE("a temporary broker joins one cluster of a super-cluster") {
    upgrade_through_c(two_clusters_of_brokers());
  }

  TEST_CASE("slow: either kind of temporary node connects to gateways with TLS and credentials") {
    const support::Authority authority;
    auto options = two_clusters_of_brokers();
    options.from = Release::real("2.9");
    options.to = Release::real("2.10");
    options.gateways = "authorization { user: gate, password: sesame, timeout: 2 }, " +
                       authority.tls_block(authority.issue("gate", "gate"), "verify: true") +
                       "reject_unknown_cluster: true";
    SUBCASE("the target release") {}
    SUBCASE("the bundled broker") {
      options.temp_binary = Release::broker().binary;
    }
    upgrade_through_c(options);
  }

  TEST_CASE(
      "slow: two clusters and a leaf node are upgraded one server at a time, keeping links and "
      "data") {
    const auto options = two_clusters_and_a_leaf();
    Testbed testbed(options);
    testbed.up();
    JetStreamClient east({fmt::format("nats://127.0.0.1:{}", testbed.client_port("EA"))});
    JetStreamClient leaf({fmt::format("nats://127.0.0.1:{}", testbed.client_port("L"))});
    east.make_stream("ORDERS", 3);
    // A stream with the same name but another subject: both sides receive what is published on
    // either.
    leaf.make_stream("ORDERS", 1, R"({"subjects":["LOCAL.>"]})");
    for (int i = 0; i < 50; ++i) {
      REQUIRE(east.publish("ORDERS.1"));
      if (i % 2 == 0) REQUIRE(leaf.publish("LOCAL.1"));
    }

    // One address is enough to find the servers of both clusters.
    const auto found = testbed.natsctl(
        {"discover", fmt::format("http://127.0.0.1:{}", testbed.monitor_port("EA"))});
    for (const auto& [node, cluster] : options.clusters)
      CHECK(found.has(fmt::format("monitor: 127.0.0.1:{}", testbed.monitor_port(node))));

    // The system account also reaches the leaf node, which no URL names.
    const auto asked =
        testbed.natsctl({"discover",
                         fmt::format("nats://127.0.0.1:{}", testbed.client_port("EA")),
                         "--system-user",
                         "sys",
                         "--system-password-file",
                         testbed.file("password", "sesame")});
    CHECK_MESSAGE((asked.has("name: WB\n") && !asked.has("name: L\n")), asked.text);

    const auto refused = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CAPTURE(refused.text);
    CHECK(refused.exit_code == 3);
    CHECK(refused.has("EAST, WEST"));
    CHECK(support::finds(refused.text, "stream-offline", "APP/ORDERS"));
    CHECK(support::finds(refused.text, "single-server", "L"));
    testbed.accept({"single-server:L", "stream-offline", "duplicate-messages"});

    const auto planned = testbed.natsctl({"upgrade", "--dry-run", testbed.plan()});
    CAPTURE(planned.text);
    REQUIRE(planned.exit_code == 0);
    const auto node_order = node_order_in(planned.text, options.members);
    std::vector<std::string> clusters;
    for (const auto& node : node_order) {
      const auto at = options.clusters.find(node);
      clusters.push_back(at == options.clusters.end() ? node : at->second);
    }
    clusters.erase(std::unique(clusters.begin(), clusters.end()), clusters.end());
    CHECK(clusters.size() == 3);  // no cluster is interrupted by another one

    OutageRecorder outage_recorder(testbed, options.members);
    const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
    CAPTURE(result.text);
    REQUIRE(result.exit_code == 0);
    CHECK(outage_recorder.pairs() == std::set<std::string>{});
    for (const auto& node : options.members)
      CHECK(testbed.version(node) == options.to.version);
    for (const auto& [node, cluster] : options.clusters) {
      const auto gateways = support::http_get(testbed.monitor_port(node), "/gatewayz").json();
      CAPTURE(node);
      CHECK(gateways["outbound_gateways"].find(cluster == "EAST" ? "WEST" : "EAST") != nullptr);
    }
    CHECK(support::http_get(testbed.monitor_port("L"), "/leafz").json()["leafnodes"].integer() ==
          1);
    const auto report = testbed.natsctl({"report"}).text;
    CAPTURE(report);
    CHECK(report.find("peers EA, EB, EC, WA, WB unchanged") != std::string::npos);
    CHECK(report.find("handover subscribers lost 0") != std::string::npos);
    CHECK(east.state("ORDERS")["messages"].integer() == 50);
    CHECK(leaf.state("ORDERS")["messages"].integer() == 25);
  }
}
