// SPDX-License-Identifier: Apache-2.0

// OCSP checks of peer certificates, with the test as the authority.
#include "base/files.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/ocsp_responder.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <csignal>

#include <doctest/doctest.h>

using support::Authority;
using support::OcspResponder;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

void client_certificates_are_checked(const Release& release) {
  const Authority authority;
  OcspResponder responder(authority);
  const auto server_certificate = authority.issue("server", "server");
  const auto ann = authority.issue("ann", "ann", {}, "localhost", responder.url());
  ServerProcess server(
      {.release = release,
       .config = authority.tls_block(server_certificate, "verify: true, ocsp_peer: true")});
  const auto connect_client = [&](const support::Certificate& x509) {
    Wire wire(server.port());
    wire.info();
    wire.secure(authority.file(), x509.cert, x509.key);
    wire.send(R"(CONNECT {"verbose":false})");
    wire.sync();
  };
  CHECK_NOTHROW(connect_client(ann));
  CHECK(responder.request_count() == 1);
  CHECK_NOTHROW(connect_client(ann));  // the OCSP response is valid
  CHECK(responder.request_count() == 1);
  responder.revoke();
  const auto bob = authority.issue("bob", "bob", {}, "localhost", responder.url());
  CHECK_THROWS(connect_client(bob));
  server.wait_for_log("client not OCSP valid");
  if (release.bundled) CHECK(responder.all_url_encoded());
}

void own_certificates_show_their_status(const Release& release) {
  const Authority authority;
  OcspResponder responder(authority);
  const std::string config = authority.tls_block(authority.issue("server", "server")) +
                             "ocsp { mode: always, url: \"" + responder.url() + "\" }\n";
  ServerProcess server({.release = release, .config = config});
  server.wait_for_log("OCSP Stapling enabled for Client connections");
  Wire wire(server.port());
  wire.info();
  wire.secure(authority.file());
  CHECK(wire.has_staple());
  if (release.bundled) CHECK(responder.all_url_encoded());
  // A server does not start with a revoked certificate.
  responder.revoke();
  ServerProcess revoked({.release = release, .config = config, .may_fail = true});
  CHECK(revoked.wait_for_exit() == 1);
}

// A real server accepts no clients during that time.
void reload_does_not_block() {
  const Authority authority;
  OcspResponder responder(authority);
  const auto before = authority.tls_block(authority.issue("old", "server"));
  const auto after = authority.tls_block(authority.issue("new", "server"));
  // As with 2.10, a reload ignores the flag for the name.
  ServerProcess server({.config = "server_name: A\n" + before + "ocsp { mode: always, url: \"" +
                                  responder.url() + "\" }\n"});
  responder.be_silent(true);
  auto config = *base::read_file(server.config_file());
  config.replace(config.find(before), before.size(), after);
  REQUIRE(base::write_file(server.config_file(), config));
  server.signal(SIGHUP);
  support::eventually("the responder receives a request",
                      [&] { return responder.request_count() == 2; });
  Wire wire(server.port());
  CHECK_NOTHROW(wire.info());
  responder.be_silent(false);
  server.wait_for_log("Reloaded server configuration");
}

}  // namespace

TEST_SUITE("broker: certificates that were revoked") {
  TEST_CASE("client certificates are checked with the OCSP responder") {
    client_certificates_are_checked(Release::real("2.10"));
    client_certificates_are_checked(Release::broker());
  }
  TEST_CASE("the server staples the OCSP status of its certificate") {
    own_certificates_show_their_status(Release::real("2.10"));
    own_certificates_show_their_status(Release::broker());
  }
  TEST_CASE("a reload that waits for an OCSP responder keeps no client waiting") {
    reload_does_not_block();
  }
}
