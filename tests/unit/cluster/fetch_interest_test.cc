// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/fetch_interest.h"

#include "cluster/io/http_monitoring_client.h"
#include "net/nats_connection.h"
#include "tests/support/server_process.h"

#include <atomic>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

struct CountingClient final : cluster::MonitoringClient {
  explicit CountingClient(const plan::Address& address) : http(address) {}

  base::Result<base::Json> request(cluster::MonitoringEndpoint endpoint,
                                   const base::Json& options,
                                   base::nanoseconds timeout) override {
    ++requests;
    return http.request(endpoint, options, timeout);
  }

  cluster::HttpMonitoringClient http;
  std::atomic<int> requests = 0;
};

}  // namespace

TEST_CASE("fetching the interest of many accounts takes few requests and includes imports") {
  std::string config = R"(no_auth_user: app
    accounts {
      HUB { exports: [{stream: news}, {service: time}] }
      APP { users: [{user: app, password: pw}]
            imports: [{stream: {account: HUB, subject: news}}, {service: {account: HUB, subject: time}}] }
  )";
  for (int i = 0; i < 20; ++i)
    config += fmt::format("T{} {{}}\n", i);
  for (const auto& release : support::Release::installed()) {
    CAPTURE(release.version);
    const support::ServerProcess server(
        {.release = release, .config = config + "}\n", .monitored = true});
    const auto client =
        net::NatsConnection::open({.servers = {fmt::format("nats://127.0.0.1:{}", server.port())},
                                   .name = "app",
                                   .auth = {},
                                   .events = {}});
    REQUIRE(client);
    CountingClient monitoring({"127.0.0.1", server.monitor_port()});
    const auto interest_with = [&](const std::string& subject) {
      REQUIRE((*client)->subscribe(subject, "", [](const auto&) {}));
      REQUIRE((*client)->flush(std::chrono::seconds(20)));
      const auto interest = cluster::fetch_interest(monitoring);
      REQUIRE(interest);
      std::string text;
      for (const auto& [subscription, subscribers] : interest->own)
        text += fmt::format("{}/{} ", subscription.account, subscription.subject);
      return text;
    };
    CHECK(interest_with("orders") == "APP/orders ");
    CHECK(monitoring.requests.load() == 5);
    CHECK(interest_with("news") == "APP/news APP/orders HUB/news ");
  }
}
