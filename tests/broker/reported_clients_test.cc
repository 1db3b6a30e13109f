// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/ports.h"

#include <csignal>
#include <fstream>

#include <doctest/doctest.h>

using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// Monitoring responses of nats-broker and a real server, for tests that need a single process.

namespace {

std::vector<Release> both() {
  return {Release::broker(), Release::real("2.10")};
}

base::Json page(const ServerProcess& server, const std::string& path) {
  return support::http_get(server.monitor_port(), path).json();
}

ServerProcess monitored(const Release& release, const std::string& config) {
  ServerSettings settings;
  settings.release = release;
  settings.monitored = true;
  settings.config = config;
  return ServerProcess(std::move(settings));
}

}  // namespace

TEST_SUITE("broker: monitoring") {
  TEST_CASE("a client is reported with the user that it sent, for any authentication") {
    for (const Release& release : both()) {
      CAPTURE(release.version);
      const ServerProcess server = monitored(release, "authorization { token: tok }\n");
      const auto called = [&](const std::string& credentials) {
        const Wire client = Wire::client(server.port(), R"({"verbose":false,)" + credentials + "}");
        std::string name;
        support::eventually("it is there", [&] {
          const base::Json connections = page(server, "/connz?auth=1")["connections"];
          if (connections.items().size() != 1) return false;
          name = connections.items().front()["authorized_user"].text();
          return !name.empty();
        });
        return name;
      };
      // Real servers up to 2.10 report the token itself, later ones do not.
      const std::string token = called(R"("auth_token":"tok")");
      CHECK(token == (release.bundled ? "[REDACTED]" : "tok"));
    }
    for (const Release& release : both()) {
      CAPTURE(release.version);
      const ServerProcess server = monitored(release, "");
      Wire client = Wire::client(server.port(), R"({"verbose":false,"user":"ann","pass":"x"})");
      client.sync();
      const base::Json connections = page(server, "/connz?auth=1")["connections"];
      REQUIRE(connections.items().size() == 1);
      CHECK(connections.items().front()["authorized_user"].text() == "ann");
    }
  }

  TEST_CASE("operator mode has no default system account") {
    const std::string config =
        "trusted: " + support::KeyPair::named(nats::NkeyKind::root, "op").public_key() +
        "\nresolver: MEMORY\n";
    for (const Release& release : both()) {
      CAPTURE(release.version);
      const ServerProcess server = monitored(release, config);
      CHECK(page(server, "/varz").find("system_account") == nullptr);
      CHECK(page(server, "/accountz").find("system_account") == nullptr);
      CHECK(page(server, "/varz")["subscriptions"].integer() == 0);
    }
  }

  TEST_CASE("a randomly chosen port can be written into the config") {
    for (const Release& release : both()) {
      CAPTURE(release.version);
      const std::string free = "server_name: A\ncluster { name: ours, listen: \"127.0.0.1:-1\" }\n";
      ServerProcess server = monitored(release, free);
      const auto port = page(server, "/varz")["cluster"]["cluster_port"].integer();
      std::ofstream(server.config_file())
          << "server_name: A\ncluster { name: ours, listen: \"127.0.0.1:" << port
          << "\" }\nmax_payload: 1000\n";
      server.signal(SIGHUP);
      server.wait_for_log("Reloaded server configuration");
      CHECK(page(server, "/varz")["max_payload"].integer() == 1000);
    }
  }

  TEST_CASE("servers that dial each other both report the route as solicited") {
    for (const Release& release : both()) {
      CAPTURE(release.version);
      ServerSettings first = support::member("A", release);
      ServerSettings second = support::member("B", release);
      first.cluster_name = second.cluster_name = "ours";
      first.cluster_port = support::free_port();
      second.cluster_port = support::free_port();
      first.routes = {second.cluster_port};
      second.routes = {first.cluster_port};
      const ServerProcess a(first);
      const ServerProcess b(second);
      for (const ServerProcess* server : {&a, &b}) {
        support::eventually("all of its routes are solicited", [&] {
          const base::Json routes = page(*server, "/routez")["routes"];
          const auto& all = routes.items();
          return !all.empty() && std::all_of(all.begin(), all.end(), [](const base::Json& route) {
            return route["did_solicit"].boolean() && route["is_configured"].boolean();
          });
        });
      }
    }
  }
}
