// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"
#include "tests/support/ports.h"

#include <csignal>

#include <doctest/doctest.h>

using support::check_full_mesh;
using support::member;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;

// nats-broker in a mesh with real servers, dialed from either side.

namespace {

ServerSettings named(const std::string& name,
                     const Release& release,
                     std::vector<int> routes = {}) {
  ServerSettings settings = member(name, release);
  settings.cluster_name = "X";
  settings.routes = std::move(routes);
  return settings;
}

// Checks a pair of servers in which `dialer` has a route to `seed`.
void check_pair(const Release& seed, const Release& dialer) {
  ServerProcess a(named("A", seed));
  ServerProcess b(named("B", dialer, {a.cluster_port()}));
  check_full_mesh({&a, &b});
}

}  // namespace

TEST_SUITE("broker: cluster with real servers") {
  TEST_CASE("route: nats-broker dials 2.9") {
    check_pair(Release::real("2.9"), Release::broker());
  }
  TEST_CASE("route: nats-broker dials 2.10") {
    check_pair(Release::real("2.10"), Release::broker());
  }
  TEST_CASE("route: nats-broker dials the newest release") {
    check_pair(Release::real("newest"), Release::broker());
  }
  TEST_CASE("route: 2.9 dials nats-broker") {
    check_pair(Release::broker(), Release::real("2.9"));
  }
  TEST_CASE("route: 2.10 dials nats-broker") {
    check_pair(Release::broker(), Release::real("2.10"));
  }
  TEST_CASE("route: the newest release dials nats-broker") {
    check_pair(Release::broker(), Release::real("newest"));
  }

  TEST_CASE("a mixed mesh forms with nats-broker as the seed") {
    ServerProcess a(named("A", Release::broker()));
    ServerProcess b(named("B", Release::real("2.9"), {a.cluster_port()}));
    ServerProcess c(named("C", Release::real("2.10"), {a.cluster_port()}));
    ServerProcess d(named("D", Release::real("newest"), {a.cluster_port()}));
    check_full_mesh({&a, &b, &c, &d});
  }

  TEST_CASE("a mixed mesh forms with the oldest release as the seed") {
    ServerProcess a(named("A", Release::real("2.9")));
    ServerProcess b(named("B", Release::broker(), {a.cluster_port()}));
    ServerProcess c(named("C", Release::real("2.10"), {a.cluster_port()}));
    ServerProcess d(named("D", Release::real("newest"), {a.cluster_port()}));
    check_full_mesh({&a, &b, &c, &d});
  }

  TEST_CASE("a mixed mesh forms with the newest release as the seed") {
    ServerProcess a(named("A", Release::real("newest")));
    ServerProcess b(named("B", Release::real("2.10"), {a.cluster_port()}));
    ServerProcess c(named("C", Release::broker(), {a.cluster_port()}));
    ServerProcess d(named("D", Release::real("2.9"), {a.cluster_port()}));
    check_full_mesh({&a, &b, &c, &d});
  }

  TEST_CASE("real servers and brokers without a cluster name agree on one") {
    const int first = support::free_port();
    const int second = support::free_port();
    const auto at = [&](const std::string& name, int port, const Release& release) {
      ServerSettings settings = member(name, release);
      settings.cluster_port = port;
      settings.routes = {first, second};
      return settings;
    };
    ServerProcess a(at("A", first, Release::real("2.9")));
    ServerProcess b(at("B", second, Release::real("2.10")));
    ServerProcess c(at("C", 0, Release::broker()));
    check_full_mesh({&a, &b, &c});
  }

  TEST_CASE("clients reach JetStream on other servers, enabled per account or globally") {
    const std::string user = "users: [ { user: ann, password: a } ]";
    for (const std::string& accounts :
         {std::string(), "accounts { ACME { jetstream: enabled, " + user + " } }\n"}) {
      for (const Release& release : {Release::real("2.10"), Release::broker()}) {
        CAPTURE(accounts);
        CAPTURE(release.binary.string());
        const support::TempDir dir;
        const std::vector<int> ports = {support::free_port(), support::free_port()};
        const auto keeper = [&](const std::string& name, int port) {
          ServerSettings settings = named(name, Release::real("2.10"), ports);
          settings.cluster_port = port;
          settings.config =
              accounts + "jetstream { store_dir: \"" + (dir / name).string() + "\" }\n";
          return settings;
        };
        const ServerProcess a(keeper("A", ports[0]));
        const ServerProcess b(keeper("B", ports[1]));
        ServerSettings other = named("C", release, ports);
        other.config = accounts;
        const ServerProcess c(other);
        support::Wire client = support::Wire::client(
            c.port(),
            R"({"verbose":false,"headers":true,"no_responders":true,"user":"ann","pass":"a"})");
        client.send("SUB answers 1");
        support::eventually(
            "JetStream answers",
            [&] {
              client.send_raw("PUB $JS.API.INFO answers 0\r\n\r\n");
              try {
                while (const auto line = client.next(std::chrono::seconds(1))) {
                  if (line->find("account_info_response") != std::string::npos) return true;
                  if (line->ends_with("503")) break;
                  if (line == "PING") client.send("PONG");
                }
                return false;
              } catch (const support::WireError&) {
                return false;  // no meta leader yet to respond
              }
            },
            std::chrono::seconds(40));
      }
    }
  }

  TEST_CASE("a real server that is killed and upgraded rejoins") {
    ServerProcess a(named("A", Release::broker()));
    ServerProcess b(named("B", Release::real("2.9"), {a.cluster_port()}));
    // C learns of B by gossip from A. With a configured route between them, and both dialing at the
    // same time, 2.9 might treat neither connection as the configured one, which it must
    // reestablish.
    ServerProcess c(named("C", Release::real("2.9"), {a.cluster_port()}));
    check_full_mesh({&a, &b, &c});
    b.kill();
    support::wait_for_remotes(a, 1);
    b.start(Release::real("2.10"));
    check_full_mesh({&a, &b, &c});
  }
}
