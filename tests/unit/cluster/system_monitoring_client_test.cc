// SPDX-License-Identifier: Apache-2.0
#include "cluster/client_library.h"
#include "cluster/io/poller.h"
#include "cluster/raft_groups.h"
#include "cluster/snapshot_summary.h"
#include "net/nats_connection.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/three_servers.h"
#include "tests/support/wire.h"

#include <csignal>
#include <set>

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using support::Release;
using support::ThreeServers;

namespace {

plan::Node node_of(const support::ServerProcess& server, bool over_http) {
  plan::Node node{.name = server.name()};
  node.client = {"127.0.0.1", server.port()};
  node.route = {"127.0.0.1", server.cluster_port()};
  if (over_http) node.monitor = {"127.0.0.1", server.monitor_port()};
  return node;
}

std::unique_ptr<net::NatsConnection> client(const ThreeServers& servers, const std::string& name) {
  net::ConnectSettings settings;
  settings.servers = {servers.urls().front()};
  settings.name = name;
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  auto opened = net::NatsConnection::open(settings);
  REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().what));
  return *std::move(opened);
}

// Formats the constant part of a sample, without natsctl's own connection.
std::string shown(const cluster::Sample& sample) {
  REQUIRE_MESSAGE(sample.varz, sample.error);
  REQUIRE_MESSAGE(sample.clients, sample.error);
  REQUIRE_MESSAGE(sample.routez, sample.error);
  REQUIRE_MESSAGE(sample.healthz, sample.error);
  std::string text = sample.varz->server_id + " " + sample.varz->server_name + " " +
                     sample.varz->version + " " + sample.varz->cluster.name + " " +
                     std::to_string(sample.varz->port) + " " + sample.healthz->status;
  std::set<std::string> clients;
  for (const auto& one : sample.clients->first) {
    if (one.name != cluster::kSystemClientName) clients.insert(one.name + " " + one.lang);
  }
  for (const auto& one : clients)
    text += " " + one;
  for (const auto& id : cluster::route_peers(sample))
    text += " " + id;
  return text;
}

bool is_whole(const cluster::Snapshot& seen) {
  return std::all_of(seen.nodes.begin(), seen.nodes.end(), [](const auto& at) {
    return at.second.healthz && at.second.healthz->ok() &&
           cluster::route_peers(at.second).size() == 2;
  });
}

}  // namespace

TEST_SUITE("cluster: system monitoring client") {
  TEST_CASE("monitoring through the system account matches HTTP monitoring, on every release") {
    for (const auto* line : {"2.9", "2.10", "newest"}) {
      CAPTURE(line);
      const ThreeServers servers(Release::real(line));
      const auto one = client(servers, "orders");
      const auto two = client(servers, "invoices");
      CHECK_THROWS_AS(support::Wire::client(
                          servers.servers.front()->port(),
                          R"({"verbose":false,"user":"ann","pass":"wrong","name":"stranger"})"),
                      support::WireError);
      base::Clock* const clock = &base::current_clock();
      cluster::Poller over_http(*clock);
      cluster::Poller by_system(*clock, servers.system());
      for (const auto& server : servers.servers) {
        over_http.add(node_of(*server, true));
        by_system.add(node_of(*server, false));
      }
      support::eventually("both see a whole cluster", [&] {
        return is_whole(over_http.fetch()) && is_whole(by_system.fetch());
      });
      const auto http = over_http.fetch();
      const auto system = by_system.fetch();
      const std::map<std::string, std::string> rejected = {{"stranger (127.0.0.1)", "stranger"}};
      CHECK(http.nodes.at("A").auth_results.value().rejected == rejected);
      CHECK(system.nodes.at("A").auth_results.value().rejected == rejected);
      CHECK(http.nodes.at("B").auth_results.value().rejected.empty());
      for (const auto& server : servers.servers) {
        CAPTURE(server->name());
        CHECK(shown(http.nodes.at(server->name())) == shown(system.nodes.at(server->name())));
      }
      const auto all = by_system.clients("A");
      REQUIRE_MESSAGE(all, all.error().what);
      CHECK(std::count_if(all->begin(), all->end(), [](const auto& at) {
              return at.name == "orders" || at.name == "invoices";
            }) == 2);
    }
  }

  TEST_CASE("an unnamed server is found by its advertised address, even if that is out of reach") {
    const support::ServerProcess other({.release = Release::real("2.10"), .monitored = true});
    const plan::Address advertised{"127.0.0.1", other.monitor_port()};  // it sends no INFO
    const support::ServerProcess server(
        {.release = Release::real("2.10"),
         .name = "",
         .config = ThreeServers::config() + "client_advertise: '" + advertised.text() + "'"});
    const auto password = server.dir().file("password", "sesame");
    cluster::Poller poller(
        base::current_clock(),
        cluster::SystemSettings{{fmt::format("nats://127.0.0.1:{}", server.port())},
                                {.user = "sys", .password = {.file = password}}});
    poller.add({.name = "A", .client = advertised});
    poller.add({.name = "B", .client = {"127.0.0.1", other.port()}});
    support::eventually("A responds",
                        [&] { return poller.fetch().nodes.at("A").varz.has_value(); });
    CHECK_FALSE(poller.fetch().nodes.at("B").varz);
  }

  TEST_CASE(
      "a stopped server is distinguished from an unresponsive one, and a restart is detected") {
    ThreeServers servers(Release::real("2.10"), false);
    base::Clock* const clock = &base::current_clock();
    cluster::Poller poller(*clock, servers.system());
    for (const auto& server : servers.servers)
      poller.add(node_of(*server, false));
    auto never = node_of(*servers.servers[0], false);  // another server listens on its ports
    never.name = "Z";
    poller.add(never);
    support::eventually("B answers", [&] { return poller.fetch().nodes["B"].varz.has_value(); });
    const auto before = poller.cached().nodes["B"].varz->server_id;
    CHECK_FALSE(poller.cached().nodes["Z"].varz);
    CHECK_FALSE(poller.cached().nodes["Z"].is_port_closed());

    servers.servers[1]->stop();
    support::eventually("B has ended", [&] { return poller.fetch().nodes["B"].is_port_closed(); });
    servers.servers[1]->start();
    support::eventually("B is back", [&] {
      const auto seen = poller.fetch();
      const auto& b = seen.nodes.at("B");
      return b.varz && b.varz->server_id != before && !b.is_port_closed();
    });
  }

  TEST_CASE("a server that rejects the credentials does not count as stopped") {
    const ThreeServers servers(Release::real("2.10"), false);
    cluster::Poller poller(base::current_clock(), servers.system("wrong"));
    poller.add(node_of(*servers.servers[0], false));
    const auto sample = poller.fetch().nodes.at("A");
    CHECK(sample.error.find("rejected") != std::string::npos);
    CHECK_FALSE(sample.is_port_closed());
  }

  TEST_CASE("a standalone server without a name leads its streams") {
    const support::TempDir store;
    const support::ServerProcess server({.release = Release::real("newest"),
                                         .name = "",
                                         .monitored = true,
                                         .arguments = {"-js", "-sd", store.path()}});
    const auto client =
        net::NatsConnection::open({.servers = {net::client_url(node_of(server, true))},
                                   .name = "shop",
                                   .auth = {},
                                   .events = {}});
    REQUIRE((*client)->request("$JS.API.STREAM.CREATE.ORDERS", R"({"name":"ORDERS"})", 10s));
    auto node = node_of(server, true);
    node.name = "A";
    cluster::Poller poller(base::current_clock());
    poller.add(node);
    const auto now = poller.fetch();
    REQUIRE(now.nodes.at("A").varz->server_name == now.nodes.at("A").varz->server_id);
    const auto groups = cluster::raft_groups(now);
    REQUIRE(groups.size() == 1);
    CHECK(groups.begin()->second.leader() != nullptr);
  }

  TEST_CASE("JetStream is seen through the system account as over HTTP") {
    for (const auto* line : {"2.9", "2.10", "newest"}) {
      CAPTURE(line);
      const support::TempDir store;
      const support::ServerProcess server(
          {.release = Release::real(line),
           .name = "A",
           .config = ThreeServers::config() +
                     fmt::format("jetstream {{ store_dir: \"{}\" }}\n", store.path().string()),
           .monitored = true});
      const auto file = server.dir().file("password", "sesame\n");
      base::Clock* const clock = &base::current_clock();
      cluster::Poller over_http(*clock);
      cluster::Poller by_system(
          *clock,
          cluster::SystemSettings{{fmt::format("nats://127.0.0.1:{}", server.port())},
                                  {.user = "sys", .password = {.file = file}}});
      auto node = node_of(server, true);
      over_http.add(node);
      node.monitor = {};
      by_system.add(node);
      support::eventually("both see JetStream", [&] {
        return over_http.fetch().nodes["A"].jetstream && by_system.fetch().nodes["A"].jetstream;
      });
      CHECK(over_http.cached().nodes["A"].jetstream->jsz.server_id ==
            by_system.cached().nodes["A"].jetstream->jsz.server_id);
    }
  }
}
