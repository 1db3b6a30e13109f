// SPDX-License-Identifier: Apache-2.0
#include "nats/monitoring.h"

#include "base/files.h"
#include "nats/links.h"
#include "tests/project_paths.h"

#include <doctest/doctest.h>

using base::Json;
using nats::Varz;

namespace {

// A response of a real server, recorded in tests/unit/nats/data.
Json answer(const std::string& name) {
  auto text = base::read_file(support::in_project("tests/unit/nats/data/") + name + ".json");
  REQUIRE(text);
  auto json = Json::parse(*text);
  REQUIRE(json);
  return *json;
}

std::vector<std::string> names(const Json& json) {
  std::vector<std::string> result;
  for (const auto& field : json.fields())
    result.push_back(field.first);
  return result;
}

}  // namespace

TEST_SUITE("nats: monitoring") {
  TEST_CASE("/varz of every supported release is understood") {
    for (const std::string version : {"2.9.10", "2.10.27", "2.15.1"}) {
      CAPTURE(version);
      auto varz = Varz::from_json(answer("varz-" + version));
      REQUIRE(varz);
      CHECK(varz->version == version);
      CHECK(varz->server_name == "S" + version);
      CHECK(varz->cluster.name == "X");
      CHECK(varz->remotes == 2);
      CHECK(varz->connections == 0);
      CHECK(varz->ping_interval == std::chrono::minutes(2));
      CHECK(varz->now > varz->start);
      CHECK(varz->connect_urls.size() == 3);
      CHECK(varz->system_account == "$SYS");
    }
  }

  TEST_CASE("a field that a release omits is not read as zero") {
    auto old = Varz::from_json(answer("varz-2.9.10"));
    auto current = Varz::from_json(answer("varz-2.10.27"));
    REQUIRE(old);
    REQUIRE(current);
    CHECK_FALSE(old->slow_consumer_stats);
    CHECK(current->slow_consumer_stats);
    CHECK_FALSE(old->cluster.pool_size);
    CHECK(current->cluster.pool_size == 3);

    auto sparse = Varz::from_json(Json::object({{"server_id", "N"}, {"remotes", "two"}}));
    REQUIRE(sparse);
    CHECK_FALSE(sparse->connections);
    CHECK_FALSE(sparse->remotes);
  }

  TEST_CASE("/varz round-trips") {
    const Json original = answer("varz-2.10.27");
    auto varz = Varz::from_json(original);
    REQUIRE(varz);
    CHECK(varz->to_json().dump_pretty() == original.dump_pretty());
  }

  TEST_CASE("/routez round-trips") {
    for (const std::string version : {"2.9.10", "2.10.27"}) {
      CAPTURE(version);
      const Json original = answer("routez-" + version);
      auto routez = nats::Routez::from_json(original);
      REQUIRE(routez);
      CHECK(routez->to_json().dump_pretty() == original.dump_pretty());
    }
  }

  TEST_CASE("route peers are distinguished by server ID") {
    auto routez = nats::Routez::from_json(answer("routez-2.10.27"));
    REQUIRE(routez);
    CHECK(routez->num_routes == 5);
    std::set<std::string> ids;
    std::set<std::string> servers;
    for (const auto& route : routez->routes) {
      ids.insert(route.remote_id);
      servers.insert(route.remote_name.value());
    }
    CHECK(ids.size() == 2);
    CHECK(servers == std::set<std::string>{"S2.9.10", "S2.15.1"});
    const auto peers = nats::RoutePeers::from_json(answer("routez-2.10.27"));
    REQUIRE(peers);
    REQUIRE(peers->peers.size() == 2);
    for (const auto& peer : peers->peers) {
      const bool is_old = peer.remote_name == "S2.9.10";  // one connection, for everything
      CHECK(peer.connections == (is_old ? 1 : 4));
      CHECK(peer.in_pool == (is_old ? 1 : 3));
      for (const auto& route : routez->routes)
        CHECK((route.remote_id != peer.remote_id || route.rid <= peer.newest));
    }
    const auto old = nats::RoutePeers::from_json(answer("routez-2.9.10"));
    REQUIRE(old);
    CHECK_FALSE(old->peers.front().remote_name);
    CHECK_FALSE(nats::RoutePeers::from_json(Json::object()));
  }

  TEST_CASE("/connz leaves out what an anonymous open connection does not have") {
    nats::Connz connz{.server_id = "N", .num_connections = 1, .total = 1, .limit = 1024};
    connz.connections.push_back(
        {.cid = 5, .kind = "Client", .type = "nats", .ip = "127.0.0.1", .port = 4000});
    CHECK(names(connz.to_json()["connections"].items()[0]) ==
          std::vector<std::string>{"cid",
                                   "kind",
                                   "type",
                                   "ip",
                                   "port",
                                   "start",
                                   "last_activity",
                                   "uptime",
                                   "idle",
                                   "pending_bytes",
                                   "in_msgs",
                                   "out_msgs",
                                   "in_bytes",
                                   "out_bytes",
                                   "subscriptions"});
    auto again = nats::Connz::from_json(connz.to_json());
    REQUIRE(again);
    CHECK(again->connections[0].cid == 5);
    CHECK_FALSE(again->connections[0].stop);
  }

  TEST_CASE("/subsz has paging fields only if subscriptions were requested") {
    nats::Subsz subsz{.num_subscriptions = 3};
    CHECK(names(subsz.to_json()).front() == "num_subscriptions");
    subsz.page = nats::SubszPage{.server_id = "N", .total = 1, .limit = 1024};
    subsz.page->subscriptions_list.push_back(
        {.account = "$G", .subject = "a", .sid = "1", .cid = 7});
    auto again = nats::Subsz::from_json(subsz.to_json());
    REQUIRE(again);
    REQUIRE(again->page);
    CHECK(again->page->total == 1);
    CHECK(again->page->subscriptions_list[0].subject == "a");
  }

  TEST_CASE("/healthz is ok or has an error") {
    auto good = nats::Healthz::from_json(*Json::parse(R"({"status":"ok"})"));
    REQUIRE(good);
    CHECK(good->ok());
    CHECK(good->to_json().dump() == R"({"status":"ok"})");
    auto bad =
        nats::Healthz::from_json(*Json::parse(R"({"status":"unavailable","error":"no leader"})"));
    REQUIRE(bad);
    CHECK_FALSE(bad->ok());
    CHECK(bad->error == "no leader");
  }

  TEST_CASE("a response that is not from a NATS server is an error") {
    CHECK_FALSE(Varz::from_json(Json::array()));
    CHECK_FALSE(Varz::from_json(*Json::parse(R"({"hello":"world"})")));
    CHECK_FALSE(nats::Healthz::from_json(Json("ok")));
  }

  TEST_CASE("a version that could be a command or a path is rejected") {
    const auto varz_with = [](const char* version) {
      return nats::Varz::from_json(base::Json::object({{"server_id", "A"}, {"version", version}}));
    };
    CHECK(varz_with("2.12.0-RC.1+build.5"));
    for (const auto* version : {"2.10.27+$(id)", "2.10.27-/../..", "2.10.27-a b", ".."})
      CHECK_FALSE_MESSAGE(varz_with(version), version);
  }

  TEST_CASE("a client name cannot inject line breaks or color codes") {
    const auto connz = nats::Connz::from_json(
        *base::Json::parse(R"({"server_id": "A", "connections": [{"name": "ü\n\u001b[32m"}]})"));
    CHECK(connz->connections.at(0).name == "ü\\u000a\\u001b[32m");
  }

  TEST_CASE("a client name cannot flood the output") {
    const auto connz = nats::Connz::from_json(*base::Json::parse(
        R"({"server_id": "A", "connections": [{"name": ")" + std::string(3500, 'x') + R"("}]})"));
    CHECK(connz->connections.at(0).name.starts_with("xxx"));
    CHECK(connz->connections.at(0).name.size() < 300);
  }
}
