// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/testbed.h"

#include <regex>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <nats/nats.h>

namespace {

// A cluster of real servers without a system account, and libnats clients that start on A.
struct DrillCluster {
  using Client = std::unique_ptr<natsConnection, decltype(&natsConnection_Destroy)>;

  static e2e::TestbedOptions config_of(const std::string& release) {
    e2e::TestbedOptions config;
    config.from = support::Release::real(release);
    config.to = support::Release::real("newest");
    return config;
  }

  explicit DrillCluster(const std::string& release = "2.10") : cluster(config_of(release)) {
    cluster.up();
    // A client that knows only its own server is slow to reconnect.
    support::eventually("A advertises B",
                        [&] { return cluster.varz("A")["connect_urls"].items().size() == 2; });
  }

  void connect(const char* name, const std::function<void(natsOptions*)>& configure = nullptr) {
    natsOptions* options = nullptr;
    natsOptions_Create(&options);
    natsOptions_SetURL(options, base::split(cluster.urls(), ',').front().c_str());
    natsOptions_SetName(options, name);
    if (configure) configure(options);
    natsConnection* connection = nullptr;
    const auto status = natsConnection_Connect(&connection, options);
    natsOptions_Destroy(options);
    REQUIRE(status == NATS_OK);
    clients.emplace_back(connection, natsConnection_Destroy);
  }

  auto drill(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(),
                     {"drill", cluster.plan(), "--interval", "10ms", "--timeout", "6s"});
    return cluster.natsctl(arguments);
  }

  std::int64_t clients_of(const std::string& node) const {
    return cluster.varz(node)["connections"].integer();
  }

  e2e::Testbed cluster;
  std::vector<Client> clients;
};

bool has_verdict(const std::string& output, const std::string& name, const std::string& verdict) {
  return std::regex_search(output,
                           std::regex(fmt::format(R"({} +C 3\.\S+ +\d +{} )", name, verdict)));
}

}  // namespace

TEST_SUITE("e2e: drill") {
  TEST_CASE("a drill reports applications with reconnect problems, and cleans up") {
    DrillCluster test;
    test.connect("orders");
    test.connect("quitter", [](auto* options) { natsOptions_SetAllowReconnect(options, false); });
    test.connect("pinned", [](auto* options) {
      natsOptions_SetIgnoreDiscoveredServers(options, true);
      natsOptions_SetReconnectWait(options, 10);
    });
    test.connect("laggard", [](auto* options) {
      // The first login is immediate; later ones wait for a slow secret store.
      const auto token = [](void*) {
        static bool is_first = true;
        if (!std::exchange(is_first, false)) nats_Sleep(2500);
        return "token";
      };
      natsOptions_SetTokenHandler(options, token, nullptr);
      natsOptions_SetTimeout(options, 10000);
    });
    const auto servers = test.cluster.server_ids();
    const auto result = test.drill({"--yes"});
    CAPTURE(result.text);
    CHECK(support::ended_with(result, run::Reason::drill_failed));
    CHECK(has_verdict(result.text, "orders", "ok"));
    CHECK(has_verdict(result.text, "quitter", "no-reconnect"));
    CHECK(has_verdict(result.text, "pinned", "same-server"));
    CHECK(has_verdict(result.text, "laggard", "slow"));
    CHECK(test.cluster.natsctl({"report"}).has("no-reconnect: quitter"));
    CHECK(test.cluster.server_ids() == servers);
    CHECK_FALSE(test.cluster.answers("C"));
    CHECK(test.cluster.kept().find("C/") == std::string::npos);
  }
}
