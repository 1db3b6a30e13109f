// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "cluster/client_library.h"
#include "cluster/io/poller.h"
#include "net/nats_connection.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/testbed.h"

#include <atomic>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// Clients reconnect at random, and an upgrade does not move a handful. From this many on, a server
// above 1.2 times the mean always has more than a handful too many.
constexpr int kClients = 150;

TestbedOptions three_nodes(const Release& from, const Release& to) {
  TestbedOptions options;
  options.members = {"n1", "n2", "n3"};
  options.from = from;
  options.to = to;
  options.users = e2e::two_accounts();
  options.plan = "system_auth: { user: sys, password_file: sys.password }\n";
  options.gate_timeout = "1m";
  return options;
}

// Three running servers, and clients with library defaults connected to random ones.
struct Cluster {
  Testbed testbed;
  std::vector<std::unique_ptr<net::NatsConnection>> clients;

  explicit Cluster(const TestbedOptions& options) : testbed(options) {
    testbed.file("sys.password", "sesame\n");
    testbed.up();
  }

  ~Cluster() {
    for (auto& client : clients)
      client->close();
  }

  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;

  void connect(const std::string& name,
               const std::string& urls,
               net::ConnectSettings::Reconnect reconnect) {
    net::ConnectSettings settings;
    settings.servers = base::split(urls, ',');
    settings.name = name;
    settings.reconnect = reconnect;
    settings.timeout = std::chrono::seconds(10);
    auto opened = net::NatsConnection::open(settings);
    REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().what));
    clients.push_back(*std::move(opened));
  }

  void connect_many() {
    for (int i = 0; i < kClients; ++i)
      connect(fmt::format("app-{}", i), testbed.urls(), net::ConnectSettings::Reconnect::forever);
  }

  std::string url(const std::string& node) const {
    return fmt::format("nats://127.0.0.1:{}", testbed.client_port(node));
  }

  // Returns the number of clients by member.
  std::map<std::string, int> load() const {
    std::map<std::string, int> counts;
    for (const auto& client : clients) {
      for (const auto* node : {"n1", "n2", "n3"}) {
        if (client->server() == url(node)) ++counts[node];
      }
    }
    return counts;
  }

  int sum() const {
    int all = 0;
    for (const auto& [node, count] : load())
      all += count;
    return all;
  }

  double max_over_mean() const {
    int most = 0;
    for (const auto& [node, count] : load())
      most = std::max(most, count);
    return most * 3.0 / std::max(sum(), 1);
  }

  void settle() const {
    support::eventually(
        "all clients are connected",
        [&] { return sum() == static_cast<int>(clients.size()); },
        std::chrono::minutes(1));
  }

  std::string text() const {
    auto counts = load();
    return fmt::format("{}/{}/{}", counts["n1"], counts["n2"], counts["n3"]);
  }
};

}  // namespace

TEST_SUITE_BEGIN("e2e: moving clients");

// Upgrades a cluster with many clients, and then rebalances them.
void upgrade_and_rebalance(const Release& from, const Release& to, const std::string& temp_node) {
  Cluster cluster(three_nodes(from, to));
  cluster.testbed.change_plan("use: always", "use: " + temp_node);
  cluster.connect_many();
  cluster.settle();
  MESSAGE(from.version << ", temporary node " << temp_node << ", before: " << cluster.text());
  const auto upgraded = cluster.testbed.natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  CAPTURE(upgraded.text);
  CHECK(upgraded.exit_code == 0);
  const auto report = cluster.testbed.natsctl({"report"});
  CAPTURE(report.text);
  CHECK(report.has("drained in"));
  CHECK_FALSE(report.has("did not reconnect within"));
  CHECK_FALSE(report.has("lame duck mode will disconnect the remaining clients"));
  cluster.settle();
  MESSAGE("after, evened out by the last step: " << cluster.text());
  CHECK(cluster.max_over_mean() <= 1.2);

  const auto drained = cluster.testbed.natsctl({"drain", "n2", cluster.testbed.plan()});
  CAPTURE(drained.text);
  CHECK(drained.exit_code == 0);
  cluster.settle();
  MESSAGE("n2 drained: " << cluster.text());
  CHECK(cluster.load()["n2"] == 0);
  const auto rebalanced = cluster.testbed.natsctl({"rebalance", cluster.testbed.plan()});
  CAPTURE(rebalanced.text);
  CHECK(rebalanced.exit_code == 0);
  cluster.settle();
  MESSAGE("evened out: " << cluster.text());
  CHECK(cluster.max_over_mean() <= 1.2);
}

TEST_CASE("150 clients are rebalanced after an upgrade with a temporary node") {
  upgrade_and_rebalance(Release::real("2.10"), Release::real("newest"), "always");
}

TEST_CASE("slow: 150 clients are rebalanced after an upgrade of nats-brokers") {
  upgrade_and_rebalance(Release::broker(), Release::broker_next(), "always");
}

TEST_CASE("2.9 refuses to rebalance, and is upgraded with lame duck mode without a warning") {
  Cluster cluster(three_nodes(Release::real("2.9"), Release::real("2.10")));
  for (int i = 0; i < 9; ++i)
    cluster.connect("app", cluster.url("n1"), net::ConnectSettings::Reconnect::forever);
  cluster.settle();
  const auto rebalanced = cluster.testbed.natsctl({"rebalance", cluster.testbed.plan()});
  CAPTURE(rebalanced.text);
  CHECK(rebalanced.exit_code != 0);
  CHECK(rebalanced.has("only 2.10 and later can move individual clients"));
  CHECK(cluster.load()["n1"] == 9);
  const auto upgraded = cluster.testbed.natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  CAPTURE(upgraded.text);
  CHECK(upgraded.exit_code == 0);
  CHECK_FALSE(upgraded.has("does not respond"));
  cluster.settle();
}

TEST_SUITE_END();
