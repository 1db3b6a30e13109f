// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/distinguished_name.h"

#include "broker/accounts/authenticator.h"

#include <doctest/doctest.h>

using namespace broker;

namespace {

// Returns the user for a certificate with this subject; empty: rejected.
std::string user_for(const std::string& subject, const std::vector<std::string>& users) {
  AuthRules rules;
  rules.map_certificates = true;
  for (const std::string& name : users)
    rules.users.push_back({.name = name});
  AccountTable accounts;
  Credentials given;
  given.certificate_names = {subject};
  const auto identity = Authenticator(rules, accounts).authenticate(given);
  return identity ? identity->user : "";
}

}  // namespace

// As observed with nats-server 2.10.27 for such certificates and config files.
TEST_SUITE("broker: the subject of a certificate names a user") {
  const std::string kAnn = "DC=foo2,DC=foo1,CN=ann,OU=NATS,O=NATS,L=Los Angeles,ST=CA,C=US";
  const std::string kPlain = "CN=ann,OU=NATS,O=NATS,L=Los Angeles,ST=CA,C=US";

  TEST_CASE("spaces after commas do not matter, nor does the case of types") {
    const std::string spaced =
        "DC=foo2, dc=foo1, CN=ann, OU=NATS, O=NATS, L=Los Angeles, ST=CA, C=US";
    CHECK(user_for(kAnn, {spaced}) == spaced);
    CHECK(
        user_for(kAnn, {"DC=foo2,DC=foo1,CN=Ann,OU=NATS,O=NATS,L=Los Angeles,ST=CA,C=US"}).empty());
  }

  TEST_CASE("a match in the same order takes precedence over one in any order") {
    const std::string other = kPlain + ",DC=foo1,DC=foo2";
    CHECK(user_for(kAnn, {other}) == other);
    CHECK(user_for(kAnn, {other, kAnn, kPlain}) == kAnn);
  }

  TEST_CASE("domain components are ignored only if no user matches with them") {
    CHECK(user_for(kAnn, {kPlain}) == kPlain);
    CHECK(user_for(kAnn, {kPlain + ",DC=foo3,DC=foo4"}).empty());
    CHECK(user_for(kPlain, {kAnn}).empty());
  }

  TEST_CASE("multi-valued attributes match as a whole") {
    const std::string joined = "CN=John Doe,DC=DEV+O=users,DC=OpenSSL,DC=org";
    const std::string turned = "CN=John Doe,O=users+DC=DEV,DC=OpenSSL,DC=org";
    CHECK(user_for(joined, {turned}) == turned);
    CHECK(user_for(joined, {"CN=John Doe,DC=DEV,DC=OpenSSL,DC=org"}).empty());
    CHECK(user_for(joined, {"CN=John Doe,O=users"}) == "CN=John Doe,O=users");
  }

  TEST_CASE("a user name sent with the certificate is ignored, a password is not") {
    AuthRules rules;
    rules.map_certificates = true;
    rules.users = {{.name = "CN=ann"}, {.name = "ben", .password = "b"}};
    AccountTable accounts;
    const Authenticator authenticator(rules, accounts);
    Credentials given{"ben", "", ""};
    given.certificate_names = {"CN=ann"};
    CHECK(authenticator.authenticate(given)->user == "CN=ann");
    given.password = "b";
    CHECK_FALSE(authenticator.authenticate(given));
  }

  TEST_CASE("a comma may be part of a value") {
    CHECK(user_for(R"(O=Doe\, Sons,CN=ann)", {R"(CN=ann, O=Doe\2C Sons)"}) ==
          R"(CN=ann, O=Doe\2C Sons)");
  }

  TEST_CASE("invalid distinguished names are rejected") {
    for (const char* text : {"", "ann", "ann@example.com", "CN=ann,OU", "CN=ann+", "UID=ann"})
      CHECK_MESSAGE(!DistinguishedName::read(text), text);
  }
}
