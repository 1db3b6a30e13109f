// SPDX-License-Identifier: Apache-2.0
#include "cluster/io/http_monitoring_client.h"

#include "tests/support/server_process.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

TEST_SUITE("cluster: HTTP monitoring") {
  TEST_CASE("an account's name reaches the server unchanged, whatever its characters") {
    for (const std::string name : {"R&D", "ops+dev", "100%25", "a#b=c", "m\u00fcnchen"}) {
      CAPTURE(name);
      const support::ServerProcess server(
          {.release = support::Release::real("2.10"),
           .config = fmt::format("accounts {{ '{}' {{}} }}\n", name),
           .monitored = true});
      cluster::HttpMonitoringClient client(plan::Address{"127.0.0.1", server.monitor_port()});
      const auto response = client.request(cluster::MonitoringEndpoint::accountz,
                                           base::Json::object({{"account", name}}),
                                           std::chrono::seconds(10));
      REQUIRE_MESSAGE(response, response.error().what);
      CHECK((*response)["account_detail"]["account_name"].text() == name);
    }
  }
}
