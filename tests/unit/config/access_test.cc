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
                      "user 'c' is unexpected"});
  }

  TEST_CASE("a password difference names the user, and salted hashes are not compared") {
    const auto with = [](const std::string& password) {
      return "accounts { APP { users: [ {user: a, password: '" + password + "'} ] } }";
    };
    CHECK(between(with("x"), with("y")) == Differences{"user 'a' has a different password"});
    CHECK(between(with("$2a$11$one"), with("$2a$11$two")).empty());
  }

  TEST_CASE("the secrets of a config are named by what they protect") {
    const auto secured = [](const std::string& text) {
      return config::protected_by_secrets(support::server_config(text));
    };
    CHECK(secured("jetstream { ek: k }, cluster { routes: [ 'nats://r:p@h:6222' ] }") ==
          Differences{"routes", "stored streams"});
    CHECK(secured("authorization { token: t }, cluster { routes: [ 'nats://h:6222' ] }") ==
          Differences{"client authentication"});
  }

  TEST_CASE("health checks and clients with listener-specific auth need no user in the config") {
    const auto config = support::server_config("websocket { port: 80, no_auth_user: web }");
    const auto is_subject = [&](const nats::ConnInfo& client) {
      return config::uses_client_auth(client, config);
    };
    CHECK(is_subject({.type = "nats", .lang = "go"}));
    CHECK(is_subject({.type = "nats", .authorized_user = "app"}));
    CHECK_FALSE(is_subject({.type = "nats"}));
    CHECK_FALSE(is_subject({.type = "websocket", .authorized_user = "web"}));
  }

  TEST_CASE("a config that rejects natsctl's credentials is reported with a remedy") {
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
    reported({.user = "bob", .ca = authority.file()}, "credentials for user bob were rejected");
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
