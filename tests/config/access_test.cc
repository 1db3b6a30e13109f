// SPDX-License-Identifier: Apache-2.0
#include "config/access.h"

#include "net/nats_connection.h"
#include "tests/support/certificates.h"
#include "tests/support/ports.h"
#include "tests/support/server_config.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>

using Differences = std::vector<std::string>;

namespace {

Differences between(const std::string& a, const std::string& b) {
  return config::access_differences(support::server_config(a), support::server_config(b));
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

TEST_SUITE("config: authentication") {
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

  TEST_CASE("users are compared by name, in any order and spelling") {
    const std::string usual =
        "authorization { users: [ {user: a, password: x, permissions { publish: [p, q] }}, {user: "
        "b} ] }";
    CHECK(between(usual,
                  "Authorization { Users: [ {username: b}, {username: a, pass: x, "
                  "permission { pub { allow: [q, p] } }} ] }")
              .empty());
    CHECK(between(usual, "authorization { users: [ {user: a, password: x}, {user: c} ] }") ==
          Differences{"user 'a' has different permissions",
                      "user 'b' is missing",
                      "user 'c' is not expected"});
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
}
