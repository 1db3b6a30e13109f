// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"

#include <csignal>
#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>

using support::member;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// Route pools between two servers, of nats-broker and with real servers, dialed from either side.

namespace {

constexpr const char* kAccounts =
    "accounts { RED { users: [ { user: red, password: r } ] }, "
    "BIG { users: [ { user: big, password: b } ] } }\n";

std::string config_with(const std::string& cluster) {
  return cluster.empty() ? kAccounts : kAccounts + ("cluster { " + cluster + " }\n");
}

ServerSettings pooled(const std::string& name,
                      const Release& release,
                      const std::string& cluster = {},
                      std::vector<int> routes = {}) {
  ServerSettings settings = member(name, release);
  settings.cluster_name = "X";
  settings.routes = std::move(routes);
  settings.config = config_with(cluster);
  return settings;
}

void reload(const ServerProcess& server, const std::string& cluster) {
  const std::string done = "Reloaded server configuration";
  int times = 1;
  for (std::size_t at = 0; (at = server.log().find(done, at)) != std::string::npos; ++at)
    ++times;
  // At a reload, nats-server ignores the server name given on the command line.
  server.dir().file(server.name() + ".conf",
                    "server_name: " + server.name() + "\n" + config_with(cluster));
  server.signal(SIGHUP);
  server.wait_for_log(done, times);
}

// Returns the number of routes by dedicated account; "" are those of the pool.
std::map<std::string, int> routes(const ServerProcess& server) {
  std::map<std::string, int> found;
  const auto routez = support::http_get(server.monitor_port(), "/routez").json();
  for (const auto& route : routez["routes"].items())
    ++found[route["account"].text()];
  return found;
}

void wait_for_routes(const ServerProcess& server, const std::map<std::string, int>& expected) {
  support::eventually(
      server.name() + " has all of its routes",
      [&] { return routes(server) == expected; },
      std::chrono::seconds(20));
}

Wire user(const ServerProcess& server, const std::string& name) {
  return Wire::client(server.port(),
                      R"({"verbose":false,"user":")" + name + R"(","pass":")" + name[0] + "\"}");
}

// Checks that the messages of a client arrive at the other server completely and in order.
void check_order(const ServerProcess& here, const ServerProcess& there, const std::string& name) {
  constexpr int kMessages = 2000;
  CAPTURE(here.name());
  CAPTURE(name);
  const std::string subject = fmt::format("order.{}.{}", here.name(), name);
  Wire subscriber = user(there, name);
  subscriber.send("SUB " + subject + " 1");
  subscriber.sync();
  Wire publisher = user(here, name);
  support::eventually("the subscription is propagated", [&] {
    publisher.send_raw("PUB " + subject + " 5\r\nfirst\r\n");
    publisher.sync();
    return subscriber.count_messages() > 0;
  });
  std::string all;
  for (int number = 0; number < kMessages; ++number) {
    const std::string payload = std::to_string(number);
    all += fmt::format("PUB {} {}\r\n{}\r\n", subject, payload.size(), payload);
  }
  publisher.send_raw(all);
  for (int number = 0; number < kMessages; ++number) {
    std::string payload;
    do {
      subscriber.line_with("MSG order.");
      payload = subscriber.line();
    } while (payload == "first");
    REQUIRE((payload == std::to_string(number)));
  }
}

void check_all_orders(const ServerProcess& a, const ServerProcess& b) {
  for (const char* name : {"red", "big"}) {
    check_order(a, b, name);
    check_order(b, a, name);
  }
}

void check_pair(const Release& seed, const Release& dialer) {
  CAPTURE(seed.version);
  CAPTURE(dialer.version);
  const ServerProcess a(pooled("A", seed, "accounts: [ BIG ]"));
  const ServerProcess b(pooled("B", dialer, "accounts: [ BIG ]", {a.cluster_port()}));
  const std::map<std::string, int> all = {{"", 3}, {"$SYS", 1}, {"BIG", 1}};
  wait_for_routes(a, all);
  wait_for_routes(b, all);
  CHECK(support::remotes(a) == 1);
  check_all_orders(a, b);
}

}  // namespace

TEST_SUITE("broker: route pools") {
  TEST_CASE("two brokers have a route pool and a route for each pinned account") {
    check_pair(Release::broker(), Release::broker());
  }
  TEST_CASE("a route pool forms when 2.10 dials") {
    check_pair(Release::broker(), Release::real("2.10"));
  }
  TEST_CASE("a route pool forms when 2.10 is dialed") {
    check_pair(Release::real("2.10"), Release::broker());
  }
  TEST_CASE("a route pool forms when the newest release dials") {
    check_pair(Release::broker(), Release::real("newest"));
  }
  TEST_CASE("a route pool forms when the newest release is dialed") {
    check_pair(Release::real("newest"), Release::broker());
  }

  TEST_CASE("a server without pooling gets a single route") {
    const ServerProcess a(pooled("A", Release::broker()));
    const ServerProcess b(pooled("B", Release::real("2.9"), {}, {a.cluster_port()}));
    const ServerProcess c(pooled("C", Release::broker(), "pool_size: -1", {a.cluster_port()}));
    support::wait_for_remotes(a, 2);
    wait_for_routes(a, {{"", 2}});
    wait_for_routes(c, {{"", 2}});
    check_all_orders(a, b);
    check_all_orders(b, c);
  }

  TEST_CASE("different pool sizes are rejected") {
    const ServerProcess a(pooled("A", Release::broker()));
    const ServerProcess b(pooled("B", Release::broker(), "pool_size: 5", {a.cluster_port()}));
    b.wait_for_log("Mismatch route pool size: 5 vs 3");
    CHECK(support::remotes(a) == 0);
  }

  TEST_CASE("servers that all list each other have no duplicate routes") {
    ServerSettings first = pooled("A", Release::broker());
    ServerSettings second = pooled("B", Release::broker());
    ServerSettings third = pooled("C", Release::real("2.10"));
    const ServerProcess seed(pooled("S", Release::broker()));
    first.routes = {seed.cluster_port()};
    const ServerProcess a(first);
    second.routes = {seed.cluster_port(), a.cluster_port()};
    const ServerProcess b(second);
    third.routes = {seed.cluster_port(), a.cluster_port(), b.cluster_port()};
    const ServerProcess c(third);
    for (const auto* server : {&seed, &a, &b, &c})
      wait_for_routes(*server, {{"", 9}, {"$SYS", 3}});
  }

  TEST_CASE("a reload pins and unpins an account") {
    const ServerProcess a(pooled("A", Release::broker()));
    const ServerProcess b(pooled("B", Release::broker(), {}, {a.cluster_port()}));
    wait_for_routes(a, {{"", 3}, {"$SYS", 1}});
    reload(a, "accounts: [ BIG ]");
    wait_for_routes(a, {{"", 3}, {"$SYS", 1}, {"BIG", 1}});
    check_all_orders(a, b);  // by gossip, B has learned the new configuration
    reload(b, "accounts: [ BIG ]");
    check_all_orders(a, b);
    reload(a, {});
    reload(b, {});
    wait_for_routes(a, {{"", 3}, {"$SYS", 1}});
    wait_for_routes(b, {{"", 3}, {"$SYS", 1}});
    check_all_orders(a, b);
  }

  TEST_CASE("a reload makes the pool larger") {
    const ServerProcess a(pooled("A", Release::broker()));
    const ServerProcess b(pooled("B", Release::broker(), {}, {a.cluster_port()}));
    wait_for_routes(a, {{"", 3}, {"$SYS", 1}});
    reload(a, "pool_size: 5");
    reload(b, "pool_size: 5");
    wait_for_routes(a, {{"", 5}, {"$SYS", 1}});
    check_all_orders(a, b);
  }

  TEST_CASE("a reload of a real server pins an account on its routes to a broker") {
    const ServerProcess a(pooled("A", Release::broker()));
    const ServerProcess b(pooled("B", Release::real("2.10"), {}, {a.cluster_port()}));
    wait_for_routes(a, {{"", 3}, {"$SYS", 1}});
    reload(b, "accounts: [ BIG ]");
    wait_for_routes(a, {{"", 3}, {"$SYS", 1}, {"BIG", 1}});
    check_all_orders(a, b);
  }

  TEST_CASE("a reload changes the permissions of an established route") {
    for (const Release& other : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(other.version);
      const ServerProcess a(pooled("A", Release::broker()));
      const ServerProcess b(pooled("B", other, {}, {a.cluster_port()}));
      wait_for_routes(a, {{"", 3}, {"$SYS", 1}});
      Wire subscriber = user(a, "red");
      subscriber.send("SUB secret 1");
      subscriber.send("SUB open 2");
      subscriber.sync();
      Wire publisher = user(b, "red");
      const auto comes_first = [&] {
        publisher.send_raw("PUB secret 1\r\nx\r\nPUB open 1\r\nx\r\n");
        return subscriber.line_with("MSG ").substr(0, 8);
      };
      const auto passes = [&](bool expected) {
        return [&comes_first, &subscriber, expected] {
          const bool passed = comes_first() == "MSG secr";
          if (passed) subscriber.line_with("MSG open");
          return passed == expected;
        };
      };
      check_order(b, a, "red");  // waits until interest is propagated
      CHECK(passes(true)());
      reload(a, "permissions { import: { deny: [ secret ] } }");
      support::eventually("A no longer requests it", passes(false));
      reload(a, "permissions { export: { deny: [ secret ] } }");
      support::eventually("A requests it again", passes(true));
      CHECK(routes(a) == std::map<std::string, int>{{"", 3}, {"$SYS", 1}});
    }
  }
}
