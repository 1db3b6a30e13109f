// SPDX-License-Identifier: Apache-2.0
#include "discover/discover_cluster.h"

#include "base/process.h"
#include "net/listeners.h"
#include "tests/support/eventually.h"
#include "tests/support/own_network.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

constexpr const char* kOwnAddress = "192.0.2.5";

// The monitoring port is the last one in any order of the server's ports.
support::ServerSettings on_own_address(const std::string& name, int first_port) {
  return {.release = support::Release::real("2.10"),
          .name = name,
          .config = fmt::format("authorization {{ token: t }}\n"
                                "websocket {{ listen: \"{}:{}\", no_tls: true }}\n",
                                kOwnAddress,
                                first_port + 2),
          .clustered = true,
          .cluster_name = "shop",
          .routes = {4001},
          .monitored = true,
          .may_fail = true,  // does not listen on 127.0.0.1
          .arguments = {"-a", kOwnAddress},
          .port = first_port,
          .cluster_port = first_port + 1,
          .monitor_port = first_port + 3};
}

}  // namespace

TEST_SUITE("discover: running servers") {
  TEST_CASE("servers on the host's own address are found as processes, and log no error") {
    support::in_own_network([] {
      CHECK_FALSE(net::is_own_host(kOwnAddress));
      const auto added = base::run_command({{"ip", "address", "add", kOwnAddress, "dev", "lo"}});
      REQUIRE((added && added->ok()));
      for (const auto* host : {kOwnAddress, "localhost", "127.0.0.11", "0.0.0.0"})
        CHECK_MESSAGE(net::is_own_host(host), host);
      const support::ServerProcess a(on_own_address("A", 4000));
      a.wait_for_log("Listening for route connections");
      const support::ServerProcess b(on_own_address("B", 4010));
      b.wait_for_log("Server is ready");
      base::Result<discover::DiscoveredPlan> found = discover::DiscoveredPlan();
      support::eventually("A reports B", [&] {
        found = discover::discover_cluster({.urls = {fmt::format("http://{}:4003", kOwnAddress)}});
        return found && found->plan.nodes.size() == 2;
      });
      CHECK(found->plan.nodes[0].config == a.config_file());
      CHECK(found->plan.nodes[1].config == b.config_file());
      CHECK(found->plan.nodes[1].monitor == plan::Address{kOwnAddress, 4013});
      CHECK(found->notes.empty());
      for (const auto* error : {"[ERR]", "http:"})
        CHECK_MESSAGE(b.log().find(error) == std::string::npos, b.log());
    });
  }
}
