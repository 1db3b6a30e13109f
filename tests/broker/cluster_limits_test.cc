// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"

#include <doctest/doctest.h>

using support::member;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// Account limits that apply to the sum over all servers, for nats-broker and real servers.

namespace {

constexpr const char* kTooMany = "maximum account active connections exceeded";

ServerSettings limited(const std::string& name, const Release& release) {
  ServerSettings settings = member(name, release);
  settings.cluster_name = "X";
  settings.config =
      "accounts { RED { users: [ { user: red, password: r } ], limits: { max_connections: 2 } } }";
  return settings;
}

// Connects as a client of RED. Returns whether it was accepted.
std::pair<Wire, bool> enter(const ServerProcess& server) {
  Wire client(server.port());
  client.send(R"(CONNECT {"verbose":false,"user":"red","pass":"r"})");
  client.send("PING");
  const bool in = client.line_with_any({"PONG", kTooMany}) == "PONG";
  return {std::move(client), in};
}

void check(const Release& here, const Release& there) {
  CAPTURE(here.version);
  CAPTURE(there.version);
  const ServerProcess a(limited("A", here));
  ServerSettings second = limited("B", there);
  second.routes = {a.cluster_port()};
  const ServerProcess b(second);
  support::wait_for_remotes(a, 1);
  support::wait_for_remotes(b, 1);
  // B may have accepted a client before it received the count of A. Then one of the clients is
  // disconnected, and another one can connect.
  std::vector<Wire> held;
  const auto fill = [&] {
    for (;;) {
      auto [client, in] = enter(a);
      if (!in) break;
      held.push_back(std::move(client));
    }
  };
  fill();
  CHECK(held.size() == 2);
  support::eventually("B has reached the limit", [&] {
    fill();
    return !enter(b).second;
  });
}

}  // namespace

TEST_SUITE("broker: limits of a cluster") {
  TEST_CASE("an account's connection limit applies across brokers") {
    check(Release::broker(), Release::broker());
  }
  TEST_CASE("an account's connection limit applies across a broker and a real server") {
    check(Release::broker(), Release::real("2.10"));
  }
  TEST_CASE("an account's connection limit applies across a real server and a broker") {
    check(Release::real("2.10"), Release::broker());
  }
}
