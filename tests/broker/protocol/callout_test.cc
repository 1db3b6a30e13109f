// SPDX-License-Identifier: Apache-2.0

// Auth callout with nats-broker and with real servers.
#include "tests/support/authorization_service.h"
#include "tests/support/certificates.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using base::Json;
using nats::NkeyKind;
using support::AuthorizationService;
using support::KeyPair;
using support::make_jwt;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

constexpr char kLogin[] = R"({"verbose":false,"headers":true,"user":"auth","pass":"p"})";
constexpr char kRefused[] = "-ERR 'Authorization Violation'";

const KeyPair& issuer() {
  static const KeyPair key = KeyPair::named(NkeyKind::account, "issuer");
  return key;
}

std::string config(const std::string& more = {}) {
  return fmt::format(
      "accounts {{ AUTH {{ users: [ {{ user: auth, password: p }} ] }}, APP {{\n"
      "users: [ {{ user: here, password: p }} ] }}, SYS {{}} }}\nsystem_account: SYS\n"
      "authorization {{ timeout: 1, auth_callout {{ issuer: {}, account: AUTH, auth_users: [ auth ]"
      " {} }} }}\n",
      issuer().public_key(),
      more);
}

// A server with its auth callout service and a connecting client.
struct CalloutFixture {
  explicit CalloutFixture(const Release& release,
                          const std::string& more = {},
                          std::string curve = {})
      : server({.release = release, .config = config(more), .monitored = true}),
        service(Wire::client(server.port(), kLogin), issuer(), std::move(curve)) {}

  Wire guest(const std::string& connect) const {
    Wire wire(server.port());
    wire.info();
    wire.send("CONNECT " + connect);
    wire.send("PING");
    return wire;
  }

  ServerProcess server;
  AuthorizationService service;
};

constexpr char kGuest[] =
    R"({"verbose":false,"user":"ann","pass":"secret","name":"app","lang":"c","version":"1.0",)"
    R"("protocol":1})";

void service_authorizes_clients(const Release& release) {
  CalloutFixture fixture(release);
  Wire guest = fixture.guest(kGuest);
  const auto callout = fixture.service.next();
  const Json& claims = callout.claims;
  CHECK(claims["aud"].text() == "nats-authorization-request");
  CHECK(claims["sub"].text() == issuer().public_key());
  CHECK(claims["exp"].integer() - claims["iat"].integer() <= 1);
  const Json& nats = claims["nats"];
  CHECK(nats["type"].text() == "authorization_request");
  const Json& server = nats["server_id"];
  CHECK(server["id"] == claims["iss"]);
  CHECK(server["name"].text() == "A");
  CHECK(server["host"].text() == "127.0.0.1");
  CHECK(server["version"].text() == release.version);
  CHECK(server.find("xkey") == nullptr);
  const Json& client = nats["client_info"];
  CHECK(client["host"].text() == "127.0.0.1");
  CHECK(client["user"].text() == "ann");
  CHECK(client["name"].text() == "app");
  CHECK(client["kind"].text() == "Client");
  CHECK(client["type"].text() == "nats");
  CHECK(nats["connect_opts"] ==
        *Json::parse(R"({"user":"ann","pass":"secret","name":"app","lang":"c","version":"1.0",)"
                     R"("protocol":1})"));
  CHECK(nats::is_nkey(nats["user_nkey"].text(), NkeyKind::user));
  fixture.service.admit(
      callout, *Json::parse(R"({"name":"Ann","aud":"APP","nats":{"pub":{"allow":["a.>"]}}})"));
  CHECK(guest.line_with("PONG") == "PONG");
  guest.send("PUB b 0\r\n");
  CHECK(guest.line_with("-ERR") == R"(-ERR 'Permissions Violation for Publish to "b"')");
  const auto connz =
      support::http_get(fixture.server.monitor_port(), "/connz?auth=1&user=Ann").json();
  const Json& shown = connz["connections"].items().at(0);
  CHECK(shown["authorized_user"].text() == "Ann");
  CHECK(shown["account"].text() == "APP");
  CHECK(shown.find("jwt") == nullptr);
}

void service_refuses(const Release& release) {
  CalloutFixture fixture(release);
  const auto check = [&](auto&& answer, const std::string& logged) {
    CAPTURE(logged);
    Wire guest = fixture.guest(kGuest);
    answer(fixture.service.next());
    CHECK(guest.line() == kRefused);
    CHECK(guest.closed());
    fixture.server.wait_for_log(logged);
  };
  AuthorizationService& service = fixture.service;
  check([&](const auto& callout) { service.refuse(callout, "no ticket"); },
        "[WRN] Auth callout service returned an error: no ticket");
  check([&](const auto& callout) { service.answer_raw(callout, ""); },
        "[WRN] Auth callout violation: \"no reason supplied\" on account \"AUTH\"");
  check([&](const auto& callout) { service.admit(callout, Json::object({{"aud", "NOPE"}})); },
        "[WRN] No valid account \"NOPE\" for auth callout response on account \"AUTH\": account "
        "missing");
  const std::string other = KeyPair::named(NkeyKind::user, "other").public_key();
  check(
      [&](const auto& callout) {
        service.admit(callout, Json::object({{"aud", "APP"}, {"sub", other}}));
      },
      "\" but got \"" + other + "\" on account \"AUTH\"");
  check([&](const auto& callout) { service.answer(callout, Json::object({{"jwt", "x"}})); },
        "[WRN] Expected 3 chunks");
  check([&](const auto& callout) { service.answer(callout, Json::object()); },
        "[WRN] Authorization response had validation errors: Error or Jwt is required");
}

void timeout_rejects_client(const Release& release) {
  CalloutFixture fixture(release);
  Wire guest = fixture.guest(kGuest);
  fixture.service.next();
  CHECK(guest.line() == kRefused);
  CHECK(guest.closed());
}

// The callout service's account receives events with the rejected clients and the reasons.
void service_is_notified_of_rejections(const Release& release) {
  CalloutFixture fixture(release);
  Wire owner = Wire::client(fixture.server.port(), kLogin);
  owner.send("SUB $SYS.ACCOUNT.CLIENT.AUTH.ERR 1");
  owner.sync();
  const auto received = [&owner] {
    owner.line_with("MSG $SYS.ACCOUNT.CLIENT.AUTH.ERR 1 ");
    return *Json::parse(owner.line());
  };
  Wire guest = fixture.guest(kGuest);
  fixture.service.refuse(fixture.service.next(), "no ticket");
  const Json refused = received();
  CHECK(refused["type"].text() == "io.nats.server.advisory.v1.client_disconnect");
  CHECK(refused["client"]["acc"].text() == "AUTH");
  CHECK(refused["client"]["user"].text() == "ann");
  CHECK(refused["client"]["name"].text() == "app");
  CHECK(refused["reason"].text() == "Auth callout service returned an error: no ticket");
  Wire unheard = fixture.guest(kGuest);
  CHECK(received()["reason"].text().empty());  // the request timed out
  Wire wrong = fixture.guest(R"({"verbose":false,"user":"auth","pass":"x"})");
  CHECK(received()["reason"].text() == "Authentication Failure");
}

// Configured users are also subject to the callout, except the service's own. Clients in the
// service's account may not send callout requests.
void service_bypasses_callout(const Release& release) {
  CalloutFixture fixture(release);
  Wire known = fixture.guest(R"({"verbose":false,"user":"here","pass":"p"})");
  fixture.service.refuse(fixture.service.next(), "no");
  CHECK(known.line() == kRefused);
  Wire wrong = fixture.guest(R"({"verbose":false,"user":"auth","pass":"x"})");
  CHECK(wrong.line() == kRefused);
  Wire second = fixture.guest(kLogin);
  second.send("PUB $SYS.REQ.USER.AUTH 0\r\n");
  CHECK(second.line_with("-ERR") ==
        R"(-ERR 'Permissions Violation for Publish to "$SYS.REQ.USER.AUTH"')");
}

void requests_may_be_encrypted(const Release& release) {
  const auto curve = nats::make_nkey(NkeyKind::curve);
  CalloutFixture fixture(release, ", xkey: " + curve.public_key, curve.seed);
  Wire guest = fixture.guest(kGuest);
  const auto callout = fixture.service.next();
  CHECK(callout.claims["nats"]["server_id"]["xkey"].text() == callout.server_xkey);
  fixture.service.admit(callout, Json::object({{"aud", "APP"}}));
  CHECK(guest.line_with("PONG") == "PONG");
  Wire second = fixture.guest(kGuest);
  fixture.service.next();
  fixture.service.answer_raw(callout,
                             "xkv1 nonsense");  // for the first request, which is no longer pending
  CHECK(second.line() == kRefused);
}

void authorization_expires(const Release& release) {
  CalloutFixture fixture(release);
  Wire guest = fixture.guest(kGuest);
  const auto callout = fixture.service.next();
  fixture.service.admit(
      callout, Json::object({{"aud", "APP"}, {"exp", callout.claims["iat"].integer() + 2}}));
  CHECK(guest.line_with("PONG") == "PONG");
  CHECK(guest.line_with("-ERR") == "-ERR 'User Authentication Expired'");
  CHECK(guest.closed());
}

// Operator mode: one account uses auth callout, the other is the system account.
struct Accounts {
  const KeyPair root = KeyPair::named(NkeyKind::root, "operator");
  const KeyPair system = KeyPair::named(NkeyKind::account, "system");
  const KeyPair& own = issuer();
  const std::string service_user = KeyPair::named(NkeyKind::user, "service").public_key();

  // Returns the claims of the account's JWT, extended by `more`.
  std::string claims(const KeyPair& account, const std::string& more = {}) const {
    return make_jwt(
        *Json::parse(R"({"sub":")" + account.public_key() +
                     R"(","nats":{"type":"account","version":2,"limits":{"subs":-1,"data":-1,)"
                     R"("payload":-1,"imports":-1,"exports":-1,"wildcards":true,"conn":-1,)"
                     R"("leaf":-1})" +
                     more + "}}"),
        root);
  }

  std::string own_claims(const std::string& more = {}) const {
    return claims(own, R"(,"authorization":{"auth_users":[")" + service_user + "\"]}" + more);
  }

  std::string config() const {
    return "operator: " +
           make_jwt(*Json::parse(R"({"sub":")" + root.public_key() +
                                 R"(","nats":{"type":"operator","version":2,"system_account":")" +
                                 system.public_key() + "\"}}"),
                    root) +
           "\nresolver: MEMORY\nresolver_preload: { " + system.public_key() + ": " +
           claims(system) + ", " + own.public_key() + ": " + own_claims() + " }\n";
  }

  // Returns a CONNECT with a bearer JWT, which needs no signature.
  static std::string bearer(const KeyPair& account, const std::string& user) {
    const std::string jwt = make_jwt(
        *Json::parse(R"({"sub":")" + user +
                     R"(","nats":{"type":"user","version":2,"subs":-1,"data":-1,"payload":-1,)"
                     R"("bearer_token":true}})"),
        account);
    return R"({"verbose":false,"headers":true,"jwt":")" + jwt + "\"}";
  }
};

void authorized_user_can_be_revoked(const Release& release) {
  const Accounts accounts;
  const ServerProcess server({.release = release, .config = accounts.config()});
  AuthorizationService service(
      Wire::client(server.port(), Accounts::bearer(accounts.own, accounts.service_user)), issuer());
  const std::string someone = KeyPair::named(NkeyKind::user, "someone").public_key();
  Wire guest(server.port());
  guest.info();
  guest.send("CONNECT " + Accounts::bearer(accounts.own, someone));
  guest.send("PING");
  const auto callout = service.next();
  service.admit(callout, Json::object({{"name", "Ann"}}));
  CHECK(guest.line_with("PONG") == "PONG");
  Wire admin = Wire::client(server.port(), Accounts::bearer(accounts.system, someone));
  const std::string jwt = accounts.own_claims(
      R"(,"revocations":{")" + callout.claims["nats"]["user_nkey"].text() + "\":4102444800}");
  admin.send("PUB $SYS.REQ.ACCOUNT." + accounts.own.public_key() + ".CLAIMS.UPDATE " +
             std::to_string(jwt.size()) + "\r\n" + jwt);
  CHECK(guest.line_with("-ERR") == "-ERR 'User Authentication Revoked'");
  CHECK(guest.closed());
}

// Since 2.11, clients without a JWT can use a default one (default_sentinel).
void default_sentinel_replaces_missing_jwt(const Release& release) {
  const Accounts accounts;
  const std::string user = KeyPair::named(NkeyKind::user, "sentinel").public_key();
  const std::string connect = Accounts::bearer(accounts.own, user);
  const std::string jwt = (*Json::parse(connect))["jwt"].text();
  const ServerProcess server(
      {.release = release, .config = accounts.config() + "default_sentinel: " + jwt + "\n"});
  AuthorizationService service(
      Wire::client(server.port(), Accounts::bearer(accounts.own, accounts.service_user)), issuer());
  Wire guest(server.port());
  guest.info();
  guest.send(R"(CONNECT {"verbose":false,"user":"ann","pass":"secret"})");
  guest.send("PING");
  const auto callout = service.next();
  CHECK(callout.claims["nats"]["connect_opts"]["user"].text() == "ann");
  service.admit(callout, Json::object({{"name", "Ann"}}));
  CHECK(guest.line_with("PONG") == "PONG");
}

void all(void (*check)(const Release&)) {
  for (const Release& release :
       {Release::real("2.10"), Release::real("newest"), Release::broker()}) {
    CAPTURE(release.binary.string());
    check(release);
  }
}

}  // namespace

TEST_SUITE("protocol: authorization services") {
  TEST_CASE("the callout service assigns the account and permissions of a client") {
    all(service_authorizes_clients);
  }
  TEST_CASE("a client rejected by the service is closed, and the reason is logged") {
    all(service_refuses);
  }
  TEST_CASE("the service's account receives an event for each rejection") {
    all(service_is_notified_of_rejections);
  }
  TEST_CASE("a client without a JWT uses the default sentinel and is identified by the service") {
    default_sentinel_replaces_missing_jwt(Release::real("newest"));
    default_sentinel_replaces_missing_jwt(Release::broker());
  }
  TEST_CASE("an unresponsive service admits no client") {
    all(timeout_rejects_client);
  }
  TEST_CASE("the service's own user bypasses the callout, and only servers can send requests") {
    all(service_bypasses_callout);
  }
  TEST_CASE("callout requests and responses can be encrypted") {
    all(requests_may_be_encrypted);
  }
  TEST_CASE("an authorization expires at the time that the service sets") {
    all(authorization_expires);
  }
  TEST_CASE("a user authorized by the service can be revoked") {
    all(authorized_user_can_be_revoked);
  }
}
