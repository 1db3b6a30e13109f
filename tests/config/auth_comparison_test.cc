// SPDX-License-Identifier: Apache-2.0
#include "gates/auth_comparison.h"

#include "config/server_config.h"
#include "nats/config_parser.h"
#include "net/nats_connection.h"
#include "tests/support/certificates.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using Differences = std::vector<std::string>;

namespace {

Differences between(const std::string& a, const std::string& b) {
  return gates::auth_differences(*nats::parse_config(a, "a.conf"),
                                 *nats::parse_config(b, "b.conf"));
}

std::string service(const std::string& callout) {
  return "authorization { users: [ {user: auth, password: p} ]\n" + callout + " }";
}

std::string unreachable_reason(int port, const plan::Auth& auth) {
  net::ConnectSettings settings;
  settings.servers = {net::client_url({"127.0.0.1", port})};
  settings.auth = auth;
  settings.reconnect = net::ConnectSettings::Reconnect::none;
  const auto connection = net::NatsConnection::open(settings);
  return connection ? "" : connection.error().what;
}

}  // namespace

TEST_SUITE("natsctl: authentication") {
  TEST_CASE("an auth callout is recognized in every spelling") {
    const std::string usual =
        service("auth_callout { issuer: A, account: AUTH, auth_users: [auth], xkey: X }");
    CHECK(between(usual, service("auth_hook { key: X, users: [auth], acc: AUTH, issuer: A }"))
              .empty());
    const Differences other = {"auth_callout differs"};
    CHECK(
        between(usual, service("auth_callout { issuer: B, account: AUTH, auth_users: [auth] }")) ==
        other);
    CHECK(between(usual, service("")) == other);
  }

  TEST_CASE("a rejected natsctl login is reported with a remedy") {
    const support::Authority authority;
    const support::ServerProcess server(
        {.release = support::Release::real("2.10"),
         .config = authority.tls_block(authority.issue("server", "server")) +
                   "\nauthorization { user: ann, password: right }\n"});
    const auto reported = [&](const plan::Auth& auth, const std::string& part) {
      const auto reason = unreachable_reason(server.port(), auth);
      CHECK_MESSAGE(reason.find(part) != std::string::npos, reason);
    };
    reported({}, "--tlsca FILE");
    reported({.ca = authority.file()}, "--user NAME");
    reported({.user = "bob", .ca = authority.file()}, "login of user bob rejected");
    CHECK(unreachable_reason(support::free_port(), {}).find("start the server") !=
          std::string::npos);
  }

  TEST_CASE("in operator mode each server has a directory of its own for accounts") {
    const auto config = [](const std::string& resolver, const std::string& more = {}) {
      return "operator: eyJ.o.s\nsystem_account: ASYS\nresolver_preload: { ASYS: eyJ.s.s" + more +
             " }\nresolver " + resolver + "\n";
    };
    const auto usual = config("{ type: full, dir: './jwt', allow_delete: false, interval: '2m' }");
    CHECK(between(usual,
                  config("{ type: full, dir: '/var/b', allow_delete: false }", ", AB: eyJ.b.s"))
              .empty());
    CHECK(between(usual, config("{ type: cache, dir: './jwt', allow_delete: false }")) ==
          Differences{"resolver differs"});
    CHECK(between(config("MEMORY"), config("MEMORY", ", AB: eyJ.b.s")) ==
          Differences{"resolver_preload differs"});
  }

  TEST_CASE("a server's arguments win over its config, the last one of each") {
    const support::TempDir dir;
    plan::Node node;
    node.args = {"--config=old.conf",
                 "-c",
                 dir.file("a.conf",
                          "listen: \"0.0.0.0:4222\", http: 127.0.0.1:8222\n"
                          "authorization { token: t }\n"
                          "cluster { port: 6222, authorization { username: r, pass: w } }\n"),
                 "-p",
                 "4333",
                 "-p=4444",
                 "--addr",
                 "127.0.0.1",
                 "-m",
                 "8333",
                 "--user",
                 "ann",
                 "--pass",
                 "s",
                 "--cluster",
                 "nats://127.0.0.1:6333"};
    const auto config = config::read_server_config(node);
    REQUIRE(config);
    CHECK(config->find("listen")->as_text() == "127.0.0.1:4444");
    CHECK(config->find("port") == nullptr);
    CHECK(config->find("http")->as_text() == "127.0.0.1:8333");
    // nats-server accepts only clients with the token.
    CHECK(config->find("authorization")->find("token")->as_text() == "t");
    CHECK(config->find("authorization")->find("user") == nullptr);
    CHECK(config->find("cluster")->find("listen")->as_text() == "127.0.0.1:6333");
    CHECK(config->find("cluster")->find("port") == nullptr);
    CHECK(config->find("cluster")->find("authorization")->fields().empty());
  }
}
