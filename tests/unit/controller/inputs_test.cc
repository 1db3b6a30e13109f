// SPDX-License-Identifier: Apache-2.0
#include "controller/inputs.h"

#include "base/clock.h"
#include "base/files.h"
#include "tests/support/certificates.h"

#include <doctest/doctest.h>

namespace {

using Sources = std::vector<platform::ServerSource>;

Sources tls_secret(const support::Authority& authority, const std::string& host = "nats") {
  const auto files = authority.issue("nats", "nats", {}, host);
  return {{"Secret tls",
           {},
           {{"/tls/ca.crt", *base::read_file(authority.file())},
            {"/tls/tls.crt", *base::read_file(files.cert)},
            {"/tls/tls.key", *base::read_file(files.key)}}}};
}

controller::Inputs inputs_of(const Sources& sources) {
  return controller::read_inputs({}, sources, {});
}

}  // namespace

TEST_SUITE("controller: inputs") {
  TEST_CASE("only a certificate with the same names and issuer is a renewal") {
    const support::Authority authority;
    auto first = tls_secret(authority);
    auto renewed = tls_secret(authority);
    CHECK(inputs_of(first) == inputs_of(renewed));
    CHECK(controller::read_certificates(first).digest !=
          controller::read_certificates(renewed).digest);
    CHECK(controller::read_certificates(first).expiry > base::wall_now());
    CHECK(inputs_of(first) != inputs_of(tls_secret(authority, "other")));
    CHECK(changed_objects(inputs_of(first), inputs_of(tls_secret(support::Authority()))) ==
          std::vector<std::string>{"Secret tls"});

    first.front().files["/nats.conf"] = renewed.front().files["/nats.conf"] = "pinned_certs: []";
    CHECK(inputs_of(first) != inputs_of(renewed));
  }

  TEST_CASE("the digest of a password cannot be computed without the Secret's UID") {
    const auto with_uid = [](const std::string& uid) {
      const auto object = base::Json::object({{"metadata", base::Json::object({{"uid", uid}})}});
      return controller::read_inputs(
          {}, {{"Secret passwords", object, {}, {{"app", "weak"}}}}, "password: weak");
    };
    CHECK(with_uid("1").variables != with_uid("2").variables);
    CHECK(with_uid("1").access != with_uid("2").access);
  }
}
