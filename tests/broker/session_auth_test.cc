// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/session_host.h"

#include <doctest/doctest.h>

using broker::AuthRules;
using broker::CloseReason;
using support::Wire;

namespace {

// "secret", cost 4.
constexpr char kBcrypt[] = "$2a$04$8MlWvGzDkOvC/6D9y5l7heYhmk4QyVx/cZ6mHJVafcVFFB26JnwMu";

// The same, cost 10: 50 ms.
constexpr char kSlowBcrypt[] = "$2b$10$8MlWvGzDkOvC/6D9y5l7heRfprg234wDFuw93e/0SFIUAXHutGg02";

broker::PermissionRules only_orders() {
  broker::PermissionRules rules;
  rules.publish.allow = {"orders.>"};
  rules.publish.deny = {"orders.secret"};
  rules.subscribe.deny = {"private.*"};
  return rules;
}

// Returns the error that a client with this CONNECT receives before the connection is closed.
std::string refusal(int port, const std::string& connect) {
  Wire wire(port);
  wire.info();
  wire.send("CONNECT " + connect);
  return wire.rest();
}

AuthRules two_users() {
  AuthRules rules;
  rules.users = {{"alice", "wonder", "", only_orders()}, {"bob", "builder", "TOYS", std::nullopt}};
  return rules;
}

std::string login(std::string_view user, std::string_view password) {
  return R"({"verbose":false,"user":")" + std::string(user) + R"(","pass":")" +
         std::string(password) + R"("})";
}

}  // namespace

TEST_SUITE("broker: session authentication") {
  TEST_CASE("INFO requires credentials, and valid ones are accepted") {
    SessionHost host({}, 2, two_users());
    Wire alice(host.port());
    CHECK(alice.info()["auth_required"].boolean());
    alice.send("CONNECT " + login("alice", "wonder"));
    alice.sync();
    CHECK(host.sessions().at(0).user == "alice");
  }

  TEST_CASE("wrong or missing credentials and operations before CONNECT are rejected") {
    SessionHost host({}, 2, two_users());
    std::size_t ended = 0;
    for (const std::string& first : {"CONNECT " + login("alice", "x"),
                                     "CONNECT " + login("eve", "wonder"),
                                     std::string("CONNECT {}"),
                                     std::string("PING"),
                                     std::string("PUB a 1000000")}) {
      CAPTURE(first);
      Wire eve(host.port());
      eve.info();
      eve.send(first);
      CHECK(eve.rest() == "-ERR 'Authorization Violation'\r\n");
      CHECK(host.close_reason(++ended) == CloseReason::authentication_violation);
    }
  }

  TEST_CASE("a silent client is closed after the auth timeout") {
    SessionHost host(
        [](broker::ClientRules& rules) {
          rules.limits.auth_timeout = std::chrono::milliseconds(20);
        },
        1,
        two_users());
    Wire eve(host.port());
    eve.info();
    CHECK(eve.line() == "-ERR 'Authentication Timeout'");
    CHECK(eve.closed());
    CHECK(host.close_reason() == CloseReason::authentication_timeout);
  }

  TEST_CASE("clients authenticate with a token, a single user or a bcrypt password") {
    AuthRules token;
    token.token = "s3cr3t";
    SessionHost with_token({}, 1, token);
    with_token.connect(R"({"verbose":false,"auth_token":"s3cr3t"})").sync();
    CHECK(refusal(with_token.port(), R"({"auth_token":"no"})") ==
          "-ERR 'Authorization Violation'\r\n");

    AuthRules single;
    single.user = "carol";
    single.password = kBcrypt;
    SessionHost with_user({}, 1, single);
    with_user.connect(login("carol", "secret")).sync();
    Wire listener = with_user.connect(login("carol", "secret"));
    listener.send("SUB a 1");
    listener.sync();
    {
      // Sends everything at once and disconnects before its password can be compared.
      Wire hasty(with_user.port());
      hasty.send_raw("CONNECT " + login("carol", "secret") + "\r\nPUB a 2\r\nhi\r\n");
    }
    CHECK(listener.line() == "MSG a 1 2");
    CHECK(refusal(with_user.port(), login("carol", "Secret")) ==
          "-ERR 'Authorization Violation'\r\n");
  }

  // Each comparison takes a while; without fair scheduling, valid clients would wait for all of
  // them.
  TEST_CASE("previously verified credentials are not delayed by clients with wrong passwords") {
    AuthRules single;
    single.user = "carol";
    single.password = kSlowBcrypt;
    SessionHost host({}, 1, single);
    host.connect(login("carol", "secret")).sync();
    std::vector<Wire> guessers;
    for (int i = 0; i < 60; ++i) {
      Wire& guesser = guessers.emplace_back(host.port());
      guesser.info();
      guesser.send("CONNECT " + login("carol", "guess " + std::to_string(i)));
    }
    host.connect(login("carol", "secret")).sync();
    // The last guess is still queued.
    CHECK_THROWS_AS(guessers.back().next(std::chrono::milliseconds(1)), support::WireError);
  }

  TEST_CASE("authentication in progress during a reload is checked against the new rules") {
    AuthRules rules;
    rules.users = {{"carol", kSlowBcrypt, "", std::nullopt}, {"bob", "b", "", std::nullopt}};
    SessionHost host({}, 1, rules);
    Wire carol(host.port());
    carol.info();
    carol.send("CONNECT " + login("carol", "secret"));
    support::eventually("CONNECT is read", [&] {
      const broker::SessionState state = host.sessions().at(0);
      return state.last_activity != state.start;
    });
    rules.users.erase(rules.users.begin());
    host.set_rules({}, rules);
    host.on_each_session(
        [&](broker::ClientSession& session) { session.reload(host.clients().rules()); });
    CHECK(carol.rest() == "-ERR 'Authorization Violation'\r\n");
  }

  TEST_CASE("a client without credentials becomes the no_auth_user") {
    AuthRules rules = two_users();
    rules.no_auth_user = "bob";
    SessionHost host({}, 1, rules);
    Wire anyone(host.port());
    CHECK_FALSE(anyone.info()["auth_required"].boolean());
    anyone.send_raw("PING\r\n");
    CHECK(anyone.line() == "PONG");
    CHECK(host.sessions().at(0).account == "TOYS");
    Wire alice = host.connect(login("alice", "wonder"));
    alice.sync();
  }

  // As in real servers since 2.10; 2.9 requires a user with a name.
  TEST_CASE("no_auth_user may be an nkey user, which then needs no signature") {
    AuthRules rules;
    rules.users = {
        {.name = "UAB2CB576PHBBPQ5ODORRZ2LYCMWPZGWGCN2KDK7DXOIMZASKUY3RLKK", .nkey = true}};
    {
      SessionHost closed({}, 1, rules);
      CHECK(refusal(closed.port(), R"({"verbose":false})") == "-ERR 'Authorization Violation'\r\n");
    }
    rules.no_auth_user = rules.users[0].name;
    SessionHost host({}, 1, rules);
    Wire anyone = host.connect(R"({"verbose":false})");
    anyone.sync();
    CHECK(host.sessions().at(0).user == rules.users[0].name);
  }

  TEST_CASE("accounts are isolated") {
    SessionHost host({}, 2, two_users());
    Wire alice = host.connect(login("alice", "wonder"));
    Wire bob = host.connect(login("bob", "builder"));
    bob.send("SUB > 1");
    bob.sync();
    alice.send_raw("PUB orders.1 0\r\n\r\n");
    alice.sync();
    bob.send("PING");
    CHECK(bob.line() == "PONG");
  }
}

TEST_SUITE("broker: session permissions") {
  TEST_CASE("a permission violation keeps the session open") {
    SessionHost host({}, 2, two_users());
    Wire alice = host.connect(login("alice", "wonder"));
    alice.send_raw("PUB other 0\r\n\r\n");
    CHECK(alice.line() == "-ERR 'Permissions Violation for Publish to \"other\"'");
    alice.send_raw("PUB orders.secret 0\r\n\r\n");
    CHECK(alice.line() == "-ERR 'Permissions Violation for Publish to \"orders.secret\"'");
    alice.send("SUB private.x 1");
    CHECK(alice.line() == "-ERR 'Permissions Violation for Subscription to \"private.x\"'");
    alice.send("SUB private.x crew 1");
    CHECK(alice.line() ==
          "-ERR 'Permissions Violation for Subscription to \"private.x\" using queue \"crew\"'");
    alice.sync();
  }

  TEST_CASE("a wildcard subscription does not receive denied subjects") {
    AuthRules rules = two_users();
    rules.users.push_back({"root", "r", "", std::nullopt});
    SessionHost host({}, 2, rules);
    Wire alice = host.connect(login("alice", "wonder"));
    Wire root = host.connect(login("root", "r"));
    alice.send("SUB > 1");
    alice.sync();
    root.send_raw("PUB private.x 0\r\n\r\nPUB public.x 0\r\n\r\n");
    CHECK(alice.line() == "MSG public.x 1 0");
  }

  TEST_CASE("allow_responses lets a service answer, once") {
    AuthRules rules;
    broker::PermissionRules service;
    service.allow_responses = broker::ResponseRules{};
    rules.users = {{"service", "s", "", service}, {"root", "r", "", std::nullopt}};
    SessionHost host({}, 2, rules);
    Wire root = host.connect(login("root", "r"));
    Wire responder = host.connect(login("service", "s"));
    root.send("SUB inbox 1");
    root.sync();
    responder.send("SUB help 1");
    responder.sync();
    responder.send_raw("PUB inbox 0\r\n\r\n");
    CHECK(responder.line() == "-ERR 'Permissions Violation for Publish to \"inbox\"'");
    root.send_raw("PUB help inbox 0\r\n\r\n");
    CHECK(responder.line() == "MSG help 1 inbox 0");
    CHECK(responder.line() == "");
    responder.send_raw("PUB inbox 2\r\nhi\r\nPUB inbox 2\r\nho\r\n");
    CHECK(responder.line() == "-ERR 'Permissions Violation for Publish to \"inbox\"'");
    CHECK(root.line() == "MSG inbox 1 2");
    CHECK(root.line() == "hi");
  }
}

TEST_SUITE("broker: authorization reload") {
  TEST_CASE("clients of removed users are closed, others stay") {
    SessionHost host({}, 2, two_users());
    Wire alice = host.connect(login("alice", "wonder"));
    Wire bob = host.connect(login("bob", "builder"));
    alice.sync();
    bob.sync();
    AuthRules fewer = two_users();
    fewer.users.erase(fewer.users.begin());
    host.set_rules({}, fewer);
    host.on_each_session(
        [&](broker::ClientSession& session) { session.reload(host.clients().rules()); });
    CHECK(alice.rest() == "-ERR 'Authorization Violation'\r\n");
    bob.sync();
  }

  TEST_CASE("subscriptions that are no longer allowed are removed, and the error has their sid") {
    SessionHost host({}, 2, two_users());
    Wire bob = host.connect(login("bob", "builder"));
    bob.send_raw("SUB orders.x 1\r\nSUB private.y 2\r\n");
    bob.sync();
    AuthRules stricter = two_users();
    stricter.users[1].permissions = only_orders();
    host.set_rules({}, stricter);
    host.on_each_session(
        [&](broker::ClientSession& session) { session.reload(host.clients().rules()); });
    CHECK(bob.line() ==
          "-ERR 'Permissions Violation for Subscription to \"private.y\" (sid \"2\")'");
    bob.send_raw("PUB orders.x 0\r\n\r\n");
    CHECK(bob.line() == "MSG orders.x 1 0");
  }
}
