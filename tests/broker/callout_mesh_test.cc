// SPDX-License-Identifier: Apache-2.0

// Auth callout in a mesh: the service is connected to one server, the clients to another.
#include "tests/broker/leaf_pair.h"
#include "tests/support/authorization_service.h"

using base::Json;
using support::AuthorizationService;
using support::KeyPair;
using support::Release;
using support::ServerProcess;
using support::Wire;

namespace {

constexpr char kService[] = R"({"verbose":false,"headers":true,"user":"auth","pass":"p"})";

void check_across(const Release& there, const Release& here) {
  CAPTURE(there.binary.string());
  CAPTURE(here.binary.string());
  const KeyPair issuer = KeyPair::named(nats::NkeyKind::account, "issuer");
  const std::string config = fmt::format(
      "accounts {{ AUTH {{ users: [ {{ user: auth, password: p }} ] }}, APP {{}} }}\n"
      "authorization {{ auth_callout {{ issuer: {}, account: AUTH, auth_users: [ auth ] }} }}\n",
      issuer.public_key());
  const ServerProcess remote(
      {.release = there, .name = "FAR", .config = config, .clustered = true, .cluster_name = "C"});
  const ServerProcess near({.release = here,
                            .name = "NEAR",
                            .config = config,
                            .clustered = true,
                            .cluster_name = "C",
                            .routes = {remote.cluster_port()}});
  AuthorizationService service(Wire::client(remote.port(), kService), issuer);
  // Interest is propagated in order: once this one is known, so are the earlier ones.
  Wire later = Wire::client(remote.port(), kService);
  later.send("SUB later 1");
  later.sync();
  Wire publisher = Wire::client(near.port(), kService);
  support::wait_for_interest(publisher, later, "later");

  Wire guest(near.port());
  guest.info();
  guest.send(R"(CONNECT {"verbose":false,"user":"ann"})");
  guest.send("PING");
  const auto callout = service.next();
  CHECK(callout.claims["nats"]["server_id"]["name"].text() == "NEAR");
  CHECK(callout.claims["nats"]["server_id"]["cluster"].text() == "C");
  service.admit(callout, Json::object({{"aud", "APP"}}));
  CHECK(guest.line_with("PONG") == "PONG");
}

}  // namespace

TEST_SUITE("broker: authorization services in a mesh") {
  TEST_CASE("an auth callout reaches a service on another server") {
    check_across(Release::broker(), Release::broker());
    for (const char* line : {"2.10", "newest"}) {
      check_across(Release::real(line), Release::broker());
      check_across(Release::broker(), Release::real(line));
    }
  }
}
