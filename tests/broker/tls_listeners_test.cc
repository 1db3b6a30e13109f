// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/json.h"
#include "tests/broker/mesh.h"
#include "tests/support/certificates.h"
#include "tests/support/jwt_issuer.h"
#include "tests/support/ports.h"

#include <csignal>

#include <doctest/doctest.h>

using base::Json;
using support::Authority;
using support::Certificate;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// TLS authentication and its changes at a reload, compared between nats-broker and a real server.

namespace {

std::vector<Release> both() {
  return {Release::broker(), Release::real("2.10")};
}

ServerSettings with_config(const Release& release, const std::string& config) {
  ServerSettings settings;
  settings.release = release;
  settings.monitored = true;
  settings.config = config;
  return settings;
}

Wire client(const ServerProcess& server, const Authority& authority, const Certificate& shown) {
  Wire wire(server.port());
  wire.info();
  wire.secure(authority.file(), shown.cert, shown.key);
  wire.send(R"(CONNECT {"verbose":false,"tls_required":true})");
  wire.sync();
  return wire;
}

Json last_client(const ServerProcess& server, const std::string& query) {
  return support::http_get(server.monitor_port(), "/connz" + query)
      .json()["connections"]
      .items()
      .back();
}

// Returns the certificate's fingerprint as used in `pinned_certs`.
std::string pin_of(const Authority& authority, const Certificate& certificate) {
  const ServerProcess server(
      with_config(Release::broker(), authority.tls_block(certificate, "verify: true")));
  const Wire wire = client(server, authority, certificate);
  return last_client(server, "?auth=1")["tls_peer_certs"].items()[0]["spki_sha256"].text();
}

}  // namespace

TEST_SUITE("broker: TLS listeners") {
  TEST_CASE("/connz shows client certificates if auth details are requested") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "first");
    const Certificate ann = authority.issue("ann", "ann");
    std::vector<std::string> shown;
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const ServerProcess server(
          with_config(release, authority.tls_block(certificate, "verify: true")));
      const Wire wire = client(server, authority, ann);
      CHECK(last_client(server, "").find("tls_peer_certs") == nullptr);
      shown.push_back(last_client(server, "?auth=1")["tls_peer_certs"].dump());
    }
    CHECK(shown[0].find("CN=ann") != std::string::npos);
    CHECK(shown[0] == shown[1]);
  }

  TEST_CASE("/connz shows which clients used handshake_first") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "first");
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const ServerProcess server(
          with_config(release, authority.tls_block(certificate, "handshake_first: \"1s\"")));
      Wire first(server.port());
      first.secure(authority.file());
      first.info();
      CHECK(last_client(server, "")["tls_first"].boolean());
      const Wire second = client(server, authority, {});
      CHECK(last_client(server, "").find("tls_first") == nullptr);
    }
  }

  TEST_CASE("a server presents any configured certificate, but verifies those of peers") {
    const Authority authority;
    const Certificate old = authority.issue("old", "old");
    authority.sign_with_sha1(old);
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const ServerProcess server(with_config(release, authority.tls_block(old)));
      Wire trusting(server.port());
      trusting.info();
      CHECK(trusting.secure({}) == "old");
      trusting.send(R"(CONNECT {"verbose":false,"tls_required":true})");
      trusting.sync();
      const ServerProcess strict(with_config(release, authority.tls_block(old, "verify: true")));
      Wire client(strict.port());
      client.info();
      CHECK_THROWS([&] {
        client.secure({}, old.cert, old.key);
        client.send(R"(CONNECT {"verbose":false,"tls_required":true})");
        client.sync();
      }());
    }
  }

  TEST_CASE("a client can resume a TLS session until its certificate expires") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "server");
    for (const bool only_1_2 : {false, true}) {
      for (const Release& release : both()) {
        CAPTURE(only_1_2);
        CAPTURE(release.binary.string());
        const ServerProcess server(
            with_config(release, authority.tls_block(certificate, "verify: true")));
        // Issued only now, because the start of the server may take longer than it is valid.
        const Certificate ann = authority.issue("ann", "ann");
        authority.shorten(ann, std::chrono::seconds(3));
        const auto expiry = std::chrono::steady_clock::now() + std::chrono::seconds(4);
        const auto connect_client = [&](const Wire* resumed) {
          Wire wire(server.port());
          wire.info();
          wire.secure(
              authority.file(), ann.cert, ann.key, {.only_1_2 = only_1_2, .resumed = resumed});
          wire.send(R"(CONNECT {"verbose":false,"tls_required":true})");
          wire.sync();
          return wire;
        };
        const Wire first = connect_client(nullptr);
        CHECK(connect_client(&first).is_resumed());
        support::eventually("the certificate has expired",
                            [&] { return std::chrono::steady_clock::now() > expiry; });
        CHECK_THROWS(connect_client(&first));
      }
    }
  }

  TEST_CASE("handshake_first logs a warning that clients without the option cannot connect") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "first");
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      ServerSettings settings = with_config(
          release,
          authority.tls_block(certificate, "handshake_first: true") + "allow_non_tls: true\n");
      settings.may_fail = true;  // does not send INFO in plaintext, so it does not appear ready
      const ServerProcess server(settings);
      server.wait_for_log("TLS required for client connections");
      server.wait_for_log("\"TLS Handshake First\" option will fail to connect");
    }
  }

  TEST_CASE("TLS handshakes are rate-limited") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "first");
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const ServerProcess server(
          with_config(release, authority.tls_block(certificate, "connection_rate_limit: 1")));
      const auto is_admitted = [&] {
        try {
          client(server, authority, {});
          return true;
        } catch (const support::WireError&) {
          return false;
        }
      };
      support::eventually("one is accepted", is_admitted);
      support::eventually("one too many", [&] { return !is_admitted(); });
      server.wait_for_log("connections due to TLS rate limiting");
      support::eventually("the next second has started", is_admitted);
    }
  }

  TEST_CASE("a route is closed when its certificate is no longer pinned") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "route");
    const std::string pin = pin_of(authority, certificate);
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const auto member = [&](const std::string& name, const std::string& more) {
        ServerSettings settings = support::member(name, release);
        settings.cluster_name = "X";
        // One route only: nats-server may fail to close a pool route that is established during a
        // reload.
        settings.config = "server_name: " + name + "\ncluster { pool_size: -1, " +
                          authority.tls_block(certificate, more) + "}\n";
        return settings;
      };
      const ServerProcess strict(member("A", "pinned_certs: [\"" + pin + "\"]"));
      ServerSettings other = member("B", "");
      other.routes = {strict.cluster_port()};
      const ServerProcess dials(other);
      support::wait_for_remotes(strict, 1);
      std::string config = *base::read_file(strict.config_file());
      config.replace(config.find(pin), pin.size(), std::string(pin.size(), 'a'));
      REQUIRE(base::write_file(strict.config_file(), config));
      strict.signal(SIGHUP);
      strict.wait_for_log("clients due to pinned certs reload");
      support::wait_for_remotes(strict, 0);
    }
  }

  TEST_CASE("an HTTP request to the HTTPS port gets an error response") {
    const Authority authority;
    const Certificate certificate = authority.issue("server", "first");
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const int websocket = support::free_port();
      const int monitor = support::free_port();
      ServerSettings settings = with_config(release, authority.tls_block(certificate));
      settings.monitored = false;
      settings.config += "https: \"127.0.0.1:" + std::to_string(monitor) + "\"\n" +
                         "websocket { listen: \"127.0.0.1:" + std::to_string(websocket) + "\"\n" +
                         authority.tls_block(certificate) + "}\n";
      const ServerProcess server(settings);
      for (const int port : {websocket, monitor}) {
        Wire wire(port);
        wire.send_raw("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        CHECK(wire.rest() ==
              "HTTP/1.0 400 Bad Request\r\n\r\n"
              "Client sent an HTTP request to an HTTPS server.\n");
      }
    }
  }

  TEST_CASE("the account resolver is verified with resolver_tls") {
    const Authority authority;
    const int port = support::free_port();
    const std::string place = "127.0.0.1:" + std::to_string(port);
    // At the start, a server checks that the resolver's URL responds; any HTTP endpoint is
    // sufficient.
    const ServerProcess keeper({.config = authority.tls_block(authority.issue("keeper", "keeper")) +
                                          "https: \"" + place + "\"\n"});
    const auto root = support::KeyPair::named(nats::NkeyKind::root, "operator");
    const std::string jwt = support::make_jwt(
        Json::object({{"sub", root.public_key()},
                      {"nats", Json::object({{"type", "operator"}, {"version", 2}})}}),
        root);
    const std::string trust =
        "server_name: A\noperator: " + jwt + "\nresolver: URL(\"https://" + place + "/\")\n";
    for (const Release& release : both()) {
      CAPTURE(release.binary.string());
      const ServerProcess server(with_config(
          release, trust + "resolver_tls { ca_file: \"" + authority.file().string() + "\" }\n"));
      // At a reload, the URL is not checked.
      std::string config = *base::read_file(server.config_file());
      config.replace(config.find(place), place.size(), "127.0.0.1:1");
      REQUIRE(base::write_file(server.config_file(), config));
      server.signal(SIGHUP);
      server.wait_for_log("Reloaded server configuration");
      ServerSettings untrusting = with_config(release, trust);
      untrusting.may_fail = true;
      CHECK(ServerProcess(untrusting).wait_for_exit() == 1);
    }
  }
}
