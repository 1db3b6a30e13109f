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

// The server may still list the connection of its readiness probe, so the client is found by name.
std::string reported_user(const ServerProcess& server, const std::string& credentials) {
  Wire client =
      Wire::client(server.port(), R"({"verbose":false,"name":"app",)" + credentials + "}");
  client.sync();
  const base::Json connz = page(server, "/connz?auth=1");
  for (const base::Json& connection : connz["connections"].items()) {
    if (connection["name"].text() == "app") return connection["authorized_user"].text();
  }
  return "not connected";
}

}  // namespace

TEST_SUITE("broker: monitoring") {
  TEST_CASE("a client is reported with the user that it sent, for any authentication") {
    for (const Release& release : both()) {
      CAPTURE(release.version);
      // Real servers up to 2.10 report the token itself, later ones do not.
      CHECK(reported_user(monitored(release, "authorization { token: tok }\n"),
                          R"("auth_token":"tok")") == (release.bundled ? "[REDACTED]" : "tok"));
      CHECK(reported_user(monitored(release, ""), R"("user":"ann","pass":"x")") == "ann");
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
