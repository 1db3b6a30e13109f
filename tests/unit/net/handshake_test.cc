// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection.h"
#include "tests/support/certificates.h"
#include "tests/support/server_process.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

struct TlsServers {
  support::Authority authority;
  support::Certificate certificate = authority.issue("server", "server");

  support::ServerSettings settings(const std::string& option) const {
    // With handshake_first, the server sends no INFO in plaintext, so it does not appear ready.
    return {.config = authority.tls_block(certificate, option), .may_fail = true};
  }

  static auto connect(const support::ServerProcess& server, const std::filesystem::path& ca) {
    server.wait_for_log("Server is ready");
    net::ConnectSettings settings;
    settings.servers = {"nats://localhost:" + std::to_string(server.port())};
    settings.auth.ca = ca;
    return net::NatsConnection::open(settings);
  }
};

}  // namespace

TEST_SUITE("net: the order of INFO and the TLS handshake") {
  TEST_CASE_FIXTURE(TlsServers, "a client connects with and without handshake_first") {
    const support::ServerProcess first(settings("handshake_first: true"));
    const support::ServerProcess usual(settings(""));
    for (const auto* server : {&first, &first, &usual, &first}) {
      const auto connection = connect(*server, authority.file());
      REQUIRE_MESSAGE(connection, (connection ? "" : connection.error().what));
      CHECK((*connection)->flush(std::chrono::seconds(20)));
    }
  }

  TEST_CASE_FIXTURE(TlsServers, "an untrusted certificate is named with handshake_first, too") {
    const support::ServerProcess server(settings("handshake_first: true"));
    const support::Authority other;
    const auto connection = connect(server, other.file());
    REQUIRE_FALSE(connection);
    CHECK(connection.error().what.find("--tlsca") != std::string::npos);
  }

  TEST_CASE_FIXTURE(TlsServers, "a handshake with a frozen server times out") {
    const support::ServerProcess server(settings("handshake_first: true"));
    server.wait_for_log("Server is ready");
    server.signal(SIGSTOP);
    const auto connection = connect(server, authority.file());
    REQUIRE_FALSE(connection);
    CHECK(connection.error().code == base::ErrorCode::timeout);
  }
}
