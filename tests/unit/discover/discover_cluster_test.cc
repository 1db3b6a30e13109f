// SPDX-License-Identifier: Apache-2.0
#include "discover/discover_cluster.h"

#include "base/injected.h"
#include "base/process.h"
#include "base/wait.h"
#include "discover/ssh_names.h"
#include "net/listeners.h"
#include "plan/temp_node.h"
#include "platform/hosts.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/own_network.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/support/stalled_store.h"
#include "tests/support/temp_dir.h"

#include <optional>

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

// A clustered server with the defaults: on all interfaces, and without a monitoring port.
support::ServerSettings with_defaults(const std::string& name, int port, std::vector<int> routes) {
  return {.release = support::Release::real("2.10"),
          .name = name,
          .clustered = true,
          .cluster_name = "shop",
          .routes = std::move(routes),
          .arguments = {"-a", "0.0.0.0"},
          .port = port,
          .cluster_port = port + 1};
}

// Waits until discovery finds that many servers.
discover::DiscoveredPlan discover_nodes(const discover::Request& request, std::size_t count) {
  base::Result<discover::DiscoveredPlan> found = discover::DiscoveredPlan();
  support::eventually("discovery finds the servers", [&] {
    found = discover::discover_cluster(request);
    return found && found->plan.nodes.size() == count;
  });
  return *found;
}

class InaccessibleHosts final : public platform::Hosts {
 public:
  std::unique_ptr<platform::Executor> make_executor(const plan::Node&) override { return nullptr; }

  platform::Installation inspect_local_server(const plan::Address&) override { return {}; }

  net::HttpResponse kubernetes_request(const net::HttpRequest&) override { return {}; }
};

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

  TEST_CASE("a member recovering its store is found from any URL, but an unrelated server is not") {
    support::in_own_network([] {
      const auto settings = [](const std::string& name, int port, const std::string& store) {
        return support::ServerSettings{.release = support::Release::real("2.10"),
                                       .name = name,
                                       .clustered = true,
                                       .cluster_name = "shop",
                                       .routes = {4001, 4011},
                                       .monitored = true,
                                       .may_fail = true,
                                       .arguments = {"-js", "-sd", store},
                                       .port = port,
                                       .cluster_port = port + 1,
                                       .monitor_port = port + 2};
      };
      const support::TempDir dir;
      const support::StalledStore store;
      const support::StalledStore other_store;
      const support::ServerProcess a(settings("A", 4000, dir / "store"));
      const support::ServerProcess b(settings("B", 4010, store.path()));
      const support::ServerProcess stranger(settings("C", 4020, other_store.path()));
      a.wait_for_log("Server is ready");
      b.wait_for_log("Store Directory");
      stranger.wait_for_log("Store Directory");
      for (const std::string url :
           {"http://127.0.0.1:4002", "http://127.0.0.1:4012", "nats://127.0.0.1:4010"}) {
        CAPTURE(url);
        const auto found = discover::discover_cluster({.urls = {url}});
        REQUIRE_MESSAGE(found, (found ? "" : found.error().what));
        REQUIRE(found->plan.nodes.size() == 2);
        CHECK(found->plan.nodes[1].monitor.port == b.monitor_port());
        CHECK(found->down.empty());
        CHECK(found->notes.empty());
      }
    });
  }

  TEST_CASE("monitoring with https and a base path is found, and its certificate is verified") {
    const support::Authority authority;
    const int port = support::free_port();
    const support::ServerProcess server(
        {.release = support::Release::real("2.10"),
         .config = fmt::format("{}\nhttps: 127.0.0.1:{}\nhttp_base_path: /nats\n",
                               authority.tls_block(authority.issue("server", "server")),
                               port)});
    server.wait_for_log("Server is ready");
    discover::Request request{.auth = {.ca = authority.file()}};
    for (const auto* path : {"", "/nats", "/nats/varz"}) {
      request.urls = {fmt::format("https://127.0.0.1:{}{}", port, path)};
      const auto found = discover::discover_cluster(request);
      REQUIRE_MESSAGE(found, (found ? "" : found.error().what));
      CHECK(found->plan.nodes[0].monitor_url() == fmt::format("https://127.0.0.1:{}/nats", port));
    }
    request.auth = {};
    const auto untrusted = discover::discover_cluster(request);
    REQUIRE_FALSE(untrusted);
    CHECK(untrusted.error().what.find("--tlsca") != std::string::npos);
  }

  TEST_CASE("the monitoring port is found from a client URL without system account credentials") {
    const support::ServerProcess server({.monitored = true});
    const auto found =
        discover::discover_cluster({.urls = {fmt::format("nats://127.0.0.1:{}", server.port())}});
    REQUIRE_MESSAGE(found, (found ? "" : found.error().what));
    CHECK(found->plan.nodes[0].monitor.port == server.monitor_port());
    CHECK_FALSE(found->plan.system_auth);
  }

  TEST_CASE("a member without monitoring gets a temporary node to watch it") {
    const support::ServerProcess a({.clustered = true, .cluster_name = "shop", .monitored = true});
    const support::ServerProcess b(
        {.name = "B", .clustered = true, .cluster_name = "shop", .routes = {a.cluster_port()}});
    discover::Request request{.urls = {fmt::format("127.0.0.1:{}", a.monitor_port())},
                              .purpose = discover::Purpose::draft};
    support::eventually("the draft has both", [&] {
      const auto draft = discover::discover_cluster(request);
      return draft && draft->plan.nodes.size() == 2;
    });
    request.purpose = discover::Purpose::change;
    const auto found = discover::discover_cluster(request);
    REQUIRE(found);
    CHECK(plan::is_watched_through_temp_node(found->plan));
  }

  TEST_CASE("servers on all interfaces have the host at which one was reached, from any of them") {
    support::in_own_network([] {
      const support::ServerProcess seed(with_defaults("A", 4000, {}));
      const support::ServerProcess b(with_defaults("B", 4010, {4001}));
      const support::ServerProcess stranger(with_defaults("C", 4020, {}));
      for (const auto* url : {"nats://localhost:4000", "nats://localhost:4010"}) {
        const auto found = discover_nodes({.urls = {url}}, 2);
        CHECK(found.plan.nodes[0].client.text() == "localhost:4000");
        CHECK(found.plan.nodes[1].client.text() == "localhost:4010");
        CHECK(found.missing.empty());
      }
      CHECK(discover_nodes({.urls = {"nats://0.0.0.0:4000"}}, 2).plan.nodes[1].client.text() ==
            "127.0.0.1:4010");
    });
  }

  TEST_CASE("servers that advertise a load balancer are reached where they listen") {
    const auto settings = [](const std::string& name, std::vector<int> routes) {
      return support::ServerSettings{
          .release = support::Release::real("2.10"),
          .name = name,
          .config =
              "client_advertise: \"nats.invalid:4222\"\n"
              "accounts { SYS { users: [{ user: sys, password: pw }] } }\nsystem_account: SYS",
          .clustered = true,
          .cluster_name = "shop",
          .routes = std::move(routes)};
    };
    const support::ServerProcess a(settings("A", {}));
    const support::ServerProcess b(settings("B", {a.cluster_port()}));
    const support::TempDir dir;
    const auto found =
        discover_nodes({.urls = {fmt::format("nats://127.0.0.1:{}", a.port())},
                        .system_auth = {.user = "sys", .password = {.file = dir.file("pw", "pw")}}},
                       2);
    CHECK(found.plan.nodes[0].client == plan::Address{"127.0.0.1", a.port()});
    CHECK(found.plan.nodes[1].client == plan::Address{"127.0.0.1", b.port()});
  }

  TEST_CASE("the host name in a URL is expected in certificates, and no other takes its place") {
    const support::Authority authority;
    std::string name = "localhost";
    SUBCASE("the certificates have the name") {}
    SUBCASE("they have another one") {
      name = "other.example";
    }
    const auto certificate = authority.issue("server", "server", {}, name);
    const auto settings = [&](const std::string& server, std::vector<int> routes) {
      return support::ServerSettings{.release = support::Release::real("2.10"),
                                     .name = server,
                                     .config = authority.tls_block(certificate),
                                     .clustered = true,
                                     .cluster_name = "shop",
                                     .routes = std::move(routes),
                                     .monitored = true};
    };
    const support::ServerProcess a(settings("A", {}));
    const support::ServerProcess b(settings("B", {a.cluster_port()}));
    const auto from = [&](const std::string& host) {
      return discover_nodes({.urls = {fmt::format("nats://{}:{}", host, a.port())},
                             .auth = {.ca = authority.file()}},
                            2)
          .plan;
    };
    const auto plan = from("localhost");
    CHECK(plan.nodes[0].tls_name == "localhost");
    // Every certificate of the authority also covers 127.0.0.1, which is the default for B.
    CHECK(plan.nodes[1].tls_name == (name == "localhost" ? name : ""));
    CHECK(from("127.0.0.1").nodes[0].tls_name.empty());
  }

  TEST_CASE("a single server without monitoring gets an error that says how to enable it") {
    const support::ServerProcess server({.release = support::Release::real("2.10")});
    const auto found =
        discover::discover_cluster({.urls = {fmt::format("nats://127.0.0.1:{}", server.port())}});
    REQUIRE_FALSE(found);
    CHECK(found.error().what.find("--http_port") != std::string::npos);
  }

  TEST_CASE("a client URL or a route without a server is missing, once for both") {
    const int client = support::free_port();
    const int route = support::free_port();
    const support::ServerProcess a({.release = support::Release::real("2.10"),
                                    .clustered = true,
                                    .cluster_name = "shop",
                                    .routes = {route},
                                    .monitored = true});
    discover::Request request{.urls = {fmt::format("nats://127.0.0.1:{}", a.port())},
                              .purpose = discover::Purpose::status};
    const auto missing = [&] { return discover::discover_cluster(request)->missing; };
    using Missing = std::vector<discover::MissingServer>;
    CHECK(missing() == Missing{{fmt::format("127.0.0.1:{}", route), "connection refused", true}});
    request.urls.push_back(fmt::format("nats://127.0.0.1:{}", client));
    CHECK(missing() == Missing{{fmt::format("127.0.0.1:{}", client), "connection refused"}});

    const support::ServerProcess b({.release = support::Release::real("2.10"),
                                    .name = "B",
                                    .clustered = true,
                                    .cluster_name = "shop",
                                    .monitored = true,
                                    .port = client,
                                    .cluster_port = route});
    CHECK(discover_nodes(request, 2).missing.empty());
  }

  TEST_CASE("a missing server process is reported for a plan, but not for the status") {
    const support::ServerProcess server({.monitored = true});
    InaccessibleHosts hosts;
    const base::Injected<platform::Hosts> injected(hosts);
    discover::Request request{.urls = {fmt::format("127.0.0.1:{}", server.monitor_port())},
                              .purpose = discover::Purpose::draft};
    const auto draft = discover::discover_cluster(request);
    REQUIRE(draft);
    CHECK_FALSE(draft->notes.empty());
    request.purpose = discover::Purpose::status;
    const auto status = discover::discover_cluster(request);
    REQUIRE(status);
    CHECK(status->notes.empty());
  }

  TEST_CASE("all URLs that fail are reported at once") {
    const auto one = fmt::format("127.0.0.1:{}", support::free_port());
    const auto other = fmt::format("127.0.0.1:{}", support::free_port());
    const auto found = discover::discover_cluster({.urls = {one, other}});
    REQUIRE_FALSE(found);
    CHECK(found.error().what.starts_with(one));
    CHECK(found.error().what.find("\n" + other) != std::string::npos);
  }

  TEST_CASE("a host is reached by its alias in the ssh config, as the user of the first host") {
    const support::TempDir dir;
    dir.file("more", "Host b b2\n  HostName=10.0.0.2\nHost *\n  HostName 10.0.0.3\n");
    dir.file("config", fmt::format("Include {}\n", (dir / "mo*").string()));
    const discover::SshNames names({.hosts = {"ann@a"}, .ssh_config = dir / "config"});
    CHECK(names.destination("10.0.0.2") == "ann@b");
    CHECK(names.destination("10.0.0.3") == "ann@10.0.0.3");
  }

  TEST_CASE("discovery waits for a member that restarts, and names one that stays down") {
    const support::ServerProcess a(
        {.name = "A", .clustered = true, .cluster_name = "shop", .monitored = true});
    const int port = support::free_port();
    discover::Request request{
        .urls = {fmt::format("127.0.0.1:{}", a.monitor_port()), fmt::format("127.0.0.1:{}", port)},
        .purpose = discover::Purpose::draft};
    const auto without = discover::discover_cluster(request);
    REQUIRE(without);
    CHECK(without->missing ==
          std::vector<discover::MissingServer>{{request.urls[1], "connection refused"}});
    std::optional<support::ServerProcess> b;
    const base::ProgressScope progress([&](const std::string& sentence) {
      if (b || sentence.find(request.urls[1]) == std::string::npos) return;
      b.emplace(support::ServerSettings{.name = "B",
                                        .clustered = true,
                                        .cluster_name = "shop",
                                        .routes = {a.cluster_port()},
                                        .monitored = true,
                                        .monitor_port = port});
    });
    request.purpose = discover::Purpose::change;
    const auto with = discover::discover_cluster(request);
    REQUIRE(with);
    CHECK(with->plan.nodes.size() == 2);
    CHECK(with->missing.empty());
  }
}
