// SPDX-License-Identifier: Apache-2.0
#include "net/nats_connection.h"
#include "net/port_check.h"
#include "tests/support/certificates.h"
#include "tests/support/environment.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <atomic>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace std::chrono_literals;

namespace {

// Real servers whose CA the system trusts. One accepts clients with and without TLS, and the other
// has no TLS.
struct OptionalTls {
  static std::string url(const std::string& scheme, int port) {
    return fmt::format("{}://127.0.0.1:{}", scheme, port);
  }

  static auto connect(std::vector<std::string> urls, plan::Auth auth = {}) {
    return net::NatsConnection::open(
        {.servers = std::move(urls), .name = "tested", .auth = std::move(auth), .events = {}});
  }

  // Connects, and returns whether the server sees TLS.
  bool is_encrypted(std::vector<std::string> urls, plan::Auth auth = {}) const {
    const auto connection = connect(std::move(urls), std::move(auth));
    REQUIRE_MESSAGE(connection, (connection ? "" : connection.error().what));
    REQUIRE((*connection)->server().ends_with(std::to_string(optional.port())));
    const auto connz = support::http_get(optional.monitor_port(), "/connz?sort=cid").json();
    return !connz["connections"].items().back()["tls_version"].text().empty();
  }

  support::Authority authority;
  support::Certificate certificate = authority.issue("server", "server");
  support::ScopedVariable system_cas{"SSL_CERT_FILE", authority.file().string()};
  support::ServerProcess optional{
      {.release = support::Release::real("2.10"),
       .config = authority.tls_block(certificate) + "\nallow_non_tls: true\n",
       .monitored = true}};
  support::ServerProcess plain{{.release = support::Release::real("2.10")}};
};

}  // namespace

TEST_SUITE("net: required TLS") {
  TEST_CASE_FIXTURE(OptionalTls, "TLS that the server only offers is used if it is asked for") {
    const auto usual = url("nats", optional.port());
    CHECK_FALSE(is_encrypted({usual}));
    CHECK(is_encrypted({url("tls", optional.port())}));
    CHECK(is_encrypted({usual}, {.tls_required = true}));
    CHECK(is_encrypted({usual}, {.tls_name = "localhost"}));
    CHECK(is_encrypted({usual}, {.cert = certificate.cert, .key = certificate.key}));
  }

  TEST_CASE_FIXTURE(OptionalTls, "one tls:// URL requires TLS for every server in the list") {
    for (int attempt = 0; attempt < 10; ++attempt)  // libnats shuffles the servers
      CHECK(is_encrypted({url("tls", plain.port()), url("nats", optional.port())}));
  }

  TEST_CASE_FIXTURE(OptionalTls, "a server without TLS is refused") {
    const auto connection = connect({url("tls", plain.port())});
    REQUIRE_FALSE(connection);
    CHECK(connection.error().what.ends_with(net::kTlsNotEnabled));
    CHECK(net::offers_no_tls({"127.0.0.1", plain.port()}));
    CHECK_FALSE(net::offers_no_tls({"127.0.0.1", optional.port()}));
  }

  TEST_CASE_FIXTURE(OptionalTls, "an unknown scheme is an error, and not taken for nats://") {
    for (const auto* scheme : {"wss", "ssl", "https"}) {
      const auto connection = connect({url(scheme, plain.port())});
      REQUIRE_FALSE(connection);
      CHECK(connection.error().what.ends_with("use nats:// or tls://"));
    }
  }

  TEST_CASE_FIXTURE(OptionalTls, "with the system's CAs, a plain INFO cannot name another server") {
    support::WireListener listener;
    const std::jthread advertiser([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        try {
          listener.accept(100ms).send(
              fmt::format(R"(INFO {{"connect_urls":["127.0.0.1:{}"]}})", optional.port()));
        } catch (const support::WireError&) {
          continue;  // no client connected
        }
      }
    });
    CHECK_FALSE(connect({url("tls", listener.port())}));
    CHECK(is_encrypted({url("tls", listener.port())}, {.ca = authority.file()}));
  }

  TEST_CASE_FIXTURE(OptionalTls, "a TLS connection carries traffic in both directions at once") {
    constexpr int kMessages = 2000;
    std::atomic<int> received = 0;
    const auto connection = connect({url("tls", optional.port())});
    REQUIRE(connection);
    const std::string data(8000, 'x');
    REQUIRE((*connection)->subscribe("echo", "", [&](const net::Message& message) {
      received += message.data == data;
    }));
    for (int i = 0; i < kMessages; ++i)
      REQUIRE((*connection)->publish("echo", data));
    REQUIRE((*connection)->flush(60s));
    (*connection)->drain(60s);
    CHECK(received == kMessages);
  }
}
