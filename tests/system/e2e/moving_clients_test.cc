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

constexpr int kClients = 60;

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

// Upgrades a cluster with sixty clients, and then rebalances them.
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
  CHECK_FALSE(report.has("not back after"));
  CHECK_FALSE(report.has("remaining clients are disconnected by lame duck mode"));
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

TEST_CASE("slow: sixty clients are rebalanced after an upgrade without a temporary node") {
  upgrade_and_rebalance(Release::real("2.10"), Release::real("newest"), "never");
}

TEST_CASE("sixty clients are rebalanced after an upgrade with a temporary node") {
  upgrade_and_rebalance(Release::real("2.10"), Release::real("newest"), "always");
}

TEST_CASE("slow: sixty clients are rebalanced after an upgrade of nats-brokers") {
  upgrade_and_rebalance(Release::broker(), Release::broker_next(), "always");
}

TEST_CASE("slow: clients that know only one server are reported and not kicked endlessly") {
  auto options = three_nodes(Release::real("2.10"), Release::real("newest"));
  options.cluster = "no_advertise: true";
  Cluster cluster(options);
  cluster.testbed.change_plan("use: always", "use: auto");
  for (int i = 0; i < 6; ++i)
    cluster.connect("loyal", cluster.url("n1"), net::ConnectSettings::Reconnect::forever);
  const auto checked = cluster.testbed.natsctl({"check", cluster.testbed.plan()});
  CHECK(support::finds(checked.text, "single-url-clients"));
  const auto rebalanced = cluster.testbed.natsctl({"rebalance", cluster.testbed.plan()});
  CAPTURE(rebalanced.text);
  CHECK(rebalanced.exit_code == run::kFailed);
  CHECK(rebalanced.has("Clients not balanced: n1 6, n2 0, n3 0"));
  CHECK(rebalanced.has("for example if they know only that one"));
  const auto drained = cluster.testbed.natsctl({"drain", "n1", cluster.testbed.plan()});
  CAPTURE(drained.text);
  CHECK(support::ended_with(drained, run::Reason::step_failed));
  CHECK(drained.has("6 × APP/loyal"));
  const auto planned = cluster.testbed.natsctl({"upgrade", "--dry-run", cluster.testbed.plan()});
  CHECK(planned.has("the servers do not advertise others"));
}

TEST_CASE(
    "slow: a client that does not reconnect is reported, and a drained server keeps running") {
  Cluster cluster(three_nodes(Release::real("2.10"), Release::real("newest")));
  cluster.connect("gone-for-good", cluster.url("n1"), net::ConnectSettings::Reconnect::none);
  cluster.connect("batch-7", cluster.url("n3"), net::ConnectSettings::Reconnect::none);
  cluster.testbed.accept({"missing-clients:batch-*"});
  for (int i = 0; i < 18; ++i)
    cluster.connect("app", cluster.testbed.urls(), net::ConnectSettings::Reconnect::forever);

  const auto drained = cluster.testbed.natsctl({"drain", "n2", cluster.testbed.plan()});
  CAPTURE(drained.text);
  CHECK(drained.exit_code == 0);
  cluster.settle();
  CHECK(cluster.load()["n2"] == 0);
  CHECK(cluster.testbed.version("n2") == "2.10.27");

  const auto upgraded = cluster.testbed.natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  CAPTURE(upgraded.text);
  CHECK(support::ended_with(upgraded, run::Reason::clients_missing));
  CHECK(upgraded.has("but disconnected clients have not returned: APP/gone-for-good;"));
  CHECK(cluster.testbed.natsctl({"report"}).has("gone-for-good"));
  const auto journal = cluster.testbed.natsctl({"journal"});
  CAPTURE(journal.text);
  // The wait starts after the member runs again: a client that knows no other server reconnects to
  // it.
  const auto named = journal.text.find("continuing without APP/gone-for-good");
  REQUIRE(named != std::string::npos);
  CHECK(journal.text.find("n1/wait-for-reconnects") < named);
}

TEST_CASE(
    "slow: a resumed run still expects the clients that natsctl disconnected before it was "
    "killed") {
  Cluster cluster(three_nodes(Release::real("2.10"), Release::real("newest")));
  cluster.connect("gone-for-good", cluster.url("n1"), net::ConnectSettings::Reconnect::none);
  const auto killed = cluster.testbed.start_natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  support::eventually(
      "the client is disconnected",
      [&] { return cluster.clients.front()->server().empty(); },
      std::chrono::minutes(2));
  killed->signal(SIGKILL);
  killed->wait();
  const auto resumed = cluster.testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(support::ended_with(resumed, run::Reason::clients_missing));
  CHECK(resumed.has("have not returned: APP/gone-for-good"));

  // The retry of a CI job does not turn this into a success.
  const std::vector<std::string> upgrade = {"upgrade", "--yes", cluster.testbed.plan()};
  const auto repeated = cluster.testbed.natsctl(upgrade);
  CAPTURE(repeated.text);
  CHECK(support::ended_with(repeated, run::Reason::clients_missing));
  CHECK(repeated.has("have not returned: APP/gone-for-good"));
  cluster.connect("gone-for-good", cluster.url("n2"), net::ConnectSettings::Reconnect::none);
  CHECK(cluster.testbed.natsctl(upgrade).exit_code == 0);
}

TEST_CASE("slow: clients come and go during a drain: only the one that it has cut off is missed") {
  using Reconnect = net::ConnectSettings::Reconnect;
  Cluster cluster(three_nodes(Release::real("2.10"), Release::real("newest")));
  cluster.connect("job", cluster.url("n1"), Reconnect::none);
  for (int i = 0; i < 20; ++i)
    cluster.connect("app", cluster.url("n1"), Reconnect::forever);
  std::atomic<bool> is_draining = false;
  const auto observer = net::NatsConnection::open(
      {.servers = {cluster.url("n1")}, .name = "observer", .auth = {}, .events = {.lame_duck = [&] {
                                                                         is_draining = true;
                                                                       }}});
  REQUIRE(observer);
  const auto upgrade = cluster.testbed.start_natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  support::eventually(
      "the drain of n1 begins", [&] { return is_draining.load(); }, std::chrono::minutes(2));
  cluster.clients.front()->close();
  cluster.connect("latecomer", cluster.url("n1"), Reconnect::none);
  const auto result = upgrade->wait();
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::clients_missing));
  CHECK(result.has("have not returned: APP/latecomer;"));
}

TEST_CASE("an application whose instances are replaced during the run is back") {
  using Reconnect = net::ConnectSettings::Reconnect;
  Cluster cluster(three_nodes(Release::broker(), Release::broker_next()));
  cluster.connect("users-7d9f8b6c5-xkqzp", cluster.url("n1"), Reconnect::none);
  const auto upgrade = cluster.testbed.start_natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  support::eventually(
      "the old instance is disconnected",
      [&] { return cluster.clients.front()->server().empty(); },
      std::chrono::minutes(2));
  cluster.connect("users-5c6b7d8f9-bcdfg", cluster.url("n2"), Reconnect::forever);
  const auto result = upgrade->wait();
  CHECK_MESSAGE(result.exit_code == 0, result.text);
}

TEST_CASE("an auth callout service on one server is a risk, and moves before the other clients") {
  auto options = three_nodes(Release::real("2.10"), Release::real("newest"));
  options.cluster = "no_advertise: true";
  Cluster cluster(options);
  cluster.testbed.change_plan("use: always", "use: auto");
  const auto add_service = [&](const std::string& urls) {
    cluster.connect("gatekeeper", urls, net::ConnectSettings::Reconnect::forever);
    auto& service = *cluster.clients.back();
    REQUIRE(service.subscribe("$SYS.REQ.USER.AUTH", "", [](const net::Message&) {}));
    REQUIRE(service.flush(std::chrono::seconds(30)));
  };
  const auto is_risk = [&] {
    const auto checked = cluster.testbed.natsctl({"check", cluster.testbed.plan()});
    return support::finds(checked.text, "auth-callout");
  };
  add_service(cluster.url("n1"));
  cluster.connect("app", cluster.url("n1"), net::ConnectSettings::Reconnect::none);
  CHECK(is_risk());
  const auto drained = cluster.testbed.natsctl({"drain", "n1", cluster.testbed.plan()});
  CHECK_MESSAGE(drained.has("--accept auth-callout:APP"), drained.text);
  CHECK_FALSE(cluster.clients.back()->server().empty());
  add_service(cluster.url("n2"));
  CHECK_FALSE(is_risk());
}

TEST_CASE(
    "slow: a rebalance stops at the first client that does not come back, and does not succeed") {
  Cluster cluster(three_nodes(Release::broker(), Release::broker_next()));
  for (int i = 0; i < 9; ++i)
    cluster.connect("app", cluster.url("n1"), net::ConnectSettings::Reconnect::none);
  const auto result = cluster.testbed.natsctl({"rebalance", cluster.testbed.plan()});
  CHECK_MESSAGE(support::ended_with(result, run::Reason::clients_missing), result.text);
  CHECK(cluster.sum() == 8);
}

TEST_CASE("a rebalance needs no login, since the temporary node gives access") {
  auto options = three_nodes(Release::real("2.10"), Release::real("2.10"));
  options.plan.clear();
  Cluster cluster(options);
  for (int i = 0; i < 9; ++i)
    cluster.connect("app", cluster.url("n1"), net::ConnectSettings::Reconnect::forever);
  cluster.settle();
  const auto result = cluster.testbed.natsctl({"rebalance", cluster.testbed.plan()});
  CHECK_MESSAGE(result.exit_code == 0, result.text);
  CHECK(cluster.load()["n1"] < 9);
  CHECK_FALSE(cluster.testbed.answers("C"));
}

TEST_CASE("2.9 cannot drain in batches, which is reported, and uses lame duck mode") {
  Cluster cluster(three_nodes(Release::real("2.9"), Release::real("2.10")));
  for (int i = 0; i < 9; ++i)
    cluster.connect("app", cluster.url("n1"), net::ConnectSettings::Reconnect::forever);
  cluster.settle();
  const auto rebalanced = cluster.testbed.natsctl({"rebalance", cluster.testbed.plan()});
  CAPTURE(rebalanced.text);
  CHECK(rebalanced.exit_code != 0);
  CHECK(rebalanced.has("servers before 2.10 cannot move single clients"));
  CHECK(cluster.load()["n1"] == 9);
  const auto upgraded = cluster.testbed.natsctl({"upgrade", "--yes", cluster.testbed.plan()});
  CAPTURE(upgraded.text);
  CHECK(upgraded.exit_code == 0);
  CHECK(upgraded.has("remaining clients are disconnected by lame duck mode: it does not answer"));
  cluster.settle();
}

TEST_SUITE_END();
