// SPDX-License-Identifier: Apache-2.0

// The temporary node gives access without keys in the plan, also to servers without monitoring.
#include "base/files.h"
#include "base/text.h"
#include "net/nats_connection.h"
#include "net/port_check.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/operator_setup.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

// Two real servers without logins, as in "Upgrading a Cluster", and clients that know only A.
struct Tutorial {
  // Of this many, a server above 1.2 times the mean has over two thirds, which an upgrade corrects.
  static constexpr int kClients = 19;
  static constexpr int kMaxPerServer = 12;  // 1.2 times the mean, rounded up

  explicit Tutorial(bool is_monitored) : testbed(options_for(is_monitored)) {
    testbed.change_plan("use: always", "use: auto");
    for (const auto* node : {"A", "B"})
      testbed.manual_start(node, support::Release::real("2.10").binary);
    support::eventually("A advertises B", [&] { return info("A").connect_urls.size() == 2; });
    for (int i = 0; i < kClients; ++i) {
      net::ConnectSettings settings;
      settings.servers = {url("A")};
      settings.name = "shop";
      auto client = net::NatsConnection::open(settings);
      REQUIRE(client);
      REQUIRE((*client)->subscribe(fmt::format("orders.{}", i), "", [](const auto&) {}));
      clients.push_back(*std::move(client));
    }
  }

  static e2e::TestbedOptions options_for(bool is_monitored) {
    auto options = e2e::quick();
    options.from = support::Release::real("2.10");
    options.to = support::Release::real("newest");
    options.monitored = is_monitored;
    return options;
  }

  std::string url(const std::string& node) const {
    return fmt::format("nats://127.0.0.1:{}", testbed.client_port(node));
  }

  nats::ServerInfo info(const std::string& node) const {
    const auto found =
        net::fetch_server_info({"127.0.0.1", testbed.client_port(node)}, std::chrono::seconds(5));
    return found ? *found : nats::ServerInfo();
  }

  bool has_temp_node() const { return !info("C").server_id.empty(); }

  void check_upgraded_and_balanced(const e2e::CommandOutput& result) const {
    CAPTURE(result.text);
    REQUIRE(result.exit_code == 0);
    CHECK_FALSE(has_temp_node());
    std::vector<std::string> counts;
    for (const std::string node : {"A", "B"}) {
      CHECK(info(node).version == support::Release::real("newest").version);
      const auto count = std::ranges::count(clients, url(node), &net::NatsConnection::server);
      CHECK(count >= kClients - kMaxPerServer);
      counts.push_back(fmt::format("{} {}", node, count));
    }
    CHECK(result.has("Clients: " + base::join(counts, ", ")));
  }

  e2e::Testbed testbed;
  std::vector<std::unique_ptr<net::NatsConnection>> clients;
};

}  // namespace

TEST_SUITE("e2e: access") {
  TEST_CASE("with two servers, the temporary node accepts clients and enables rebalancing") {
    Tutorial site(true);
    const std::vector<std::string> upgrade = {"upgrade", "--yes", site.testbed.plan()};
    e2e::run_until(site.testbed, upgrade, "after step_finished C/add-temp-node");
    CHECK(site.info("A").connect_urls.size() == 3);
    net::ConnectSettings anonymous;
    anonymous.servers = {site.url("C")};
    CHECK(net::NatsConnection::open(anonymous));
    site.check_upgraded_and_balanced(site.testbed.natsctl({"resume"}));
  }

  TEST_CASE("without authentication, the temporary node accepts clients that send credentials") {
    Tutorial site(true);
    net::ConnectSettings with_user;
    with_user.servers = {site.url("A")};
    with_user.auth.user = "shop";
    with_user.generated.password = "unused";
    const auto client = net::NatsConnection::open(with_user);
    REQUIRE(client);
    REQUIRE(site.testbed.natsctl({"add-temp-node", site.testbed.plan()}).exit_code == 0);
    with_user.servers = {site.url("C")};
    CHECK(net::NatsConnection::open(with_user));
    CHECK(site.testbed.natsctl({"remove-temp-node", site.testbed.plan()}).exit_code == 0);
  }

  TEST_CASE("a client URL suffices to find servers without monitoring") {
    Tutorial site(false);
    const auto found = site.testbed.natsctl({"discover", site.url("A")});
    CAPTURE(found.text);
    CHECK(found.exit_code == 0);
    CHECK(found.has(fmt::format("127.0.0.1:{}", site.testbed.route_port("B"))));
    CHECK(found.has("temp_node:"));
  }

  TEST_CASE("add-temp-node refuses a config that it cannot copy before it starts a run") {
    Tutorial site(true);
    site.testbed.file("B.conf",
                      site.testbed.config_of("B") + "authorization { user: app, password: pw }\n");
    const auto refused = site.testbed.natsctl({"add-temp-node", site.testbed.plan()});
    CHECK_MESSAGE(refused.exit_code == run::kRefused, refused.text);
    CHECK_MESSAGE(refused.has("different authentication"), refused.text);
    CHECK_FALSE(refused.has("natsctl resume"));
  }

  TEST_CASE("add-temp-node asks for monitoring if its node could not admit natsctl") {
    Tutorial site(false);
    for (const std::string node : {"A", "B"})
      site.testbed.file(node + ".conf",
                        site.testbed.config_of(node) + "authorization { token: t }\n");
    const auto refused = site.testbed.natsctl({"add-temp-node", site.testbed.plan()});
    CHECK_MESSAGE(refused.exit_code == run::kRefused, refused.text);
    CHECK_MESSAGE(refused.has("http_port"), refused.text);
    CHECK_FALSE(site.has_temp_node());
  }

  TEST_CASE("servers without monitoring are not blamed if the temporary node does not start") {
    Tutorial site(false);
    // Only nats-server rejects this value, so natsctl copies it.
    site.testbed.file("A.conf", site.testbed.config_of("A") + "max_payload: plenty\n");
    const auto failed = site.testbed.natsctl({"add-temp-node", site.testbed.plan()});
    CAPTURE(failed.text);
    CHECK(support::ended_with(failed, run::Reason::step_failed));
    CHECK(failed.has("C.conf"));
    CHECK_FALSE(failed.has("responding"));
  }

  TEST_CASE("an access-only temporary node rejects anonymous clients, even on 2.9") {
    auto options = e2e::quick();
    options.from = options.to = support::Release::real("2.9");
    options.members = {"A", "B", "D"};
    options.jetstream = true;
    options.users = "authorization { user: app, password: secret }";
    e2e::Testbed testbed(options);
    testbed.change_plan("use: always", "use: auto");
    testbed.up();
    e2e::run_until(
        testbed, {"restart", "--yes", testbed.plan()}, "after step_finished C/add-temp-node");
    net::ConnectSettings anonymous;
    anonymous.servers = {fmt::format("nats://127.0.0.1:{}", testbed.client_port("C"))};
    const auto opened = net::NatsConnection::open(anonymous);
    REQUIRE_FALSE(opened);
    CHECK_MESSAGE(opened.error().what.find("authentication required") != std::string::npos,
                  opened.error().what);
  }

  TEST_CASE(
      "slow: in operator mode, a directory of credentials keeps the streams of several accounts "
      "online") {
    const support::OperatorSetup setup;
    auto options = e2e::quick();
    options.from = options.to = support::Release::real("2.10");
    options.members = {"A", "B", "D"};
    options.jetstream = true;
    options.users = setup.config;
    e2e::Testbed testbed(options);
    testbed.change_plan("use: always", "use: auto");
    testbed.up();
    std::filesystem::create_directory(testbed.path("creds"));
    for (const std::string account : {"red", "blue"}) {
      net::ConnectSettings settings;
      settings.servers = base::split(testbed.urls(), ',');
      settings.auth.creds = testbed.file("creds/" + account + ".creds", setup.creds_of(account));
      const auto client = net::NatsConnection::open(settings);
      REQUIRE(client);
      support::eventually("the stream exists", [&] {
        const auto created = (*client)->request(
            "$JS.API.STREAM.CREATE.LOGS", R"({"name":"LOGS"})", std::chrono::seconds(2));
        return created && created->data.find("\"error\"") == std::string::npos;
      });
    }
    const auto restart_with = [&](const std::string& creds) {
      return testbed.natsctl({"restart",
                              "--yes",
                              testbed.plan(),
                              "--keep-online",
                              "all",
                              "--creds",
                              testbed.path(creds)});
    };
    const auto refused = restart_with("creds/red.creds");
    CHECK_MESSAGE(support::finds(refused.text, "stream-offline"), refused.text);
    const auto done = restart_with("creds");
    CHECK_MESSAGE((done.exit_code == 0 && done.has("2 of 2 streams are complete")), done.text);
  }
}
