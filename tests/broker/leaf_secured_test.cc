// SPDX-License-Identifier: Apache-2.0

// Leaf nodes with TLS and with JWTs, also with real servers as the peer.
#include "tests/broker/leaf_pair.h"
#include "tests/broker/mesh.h"
#include "tests/support/certificates.h"
#include "tests/support/jwt_issuer.h"

#include <csignal>
#include <utility>

using support::Authority;
using support::free_port;
using support::hub_settings;
using support::JwtIssuer;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::spoke_settings;
using support::TempDir;
using support::Wire;

namespace {

// Returns pairs of hub and leaf node releases.
std::vector<std::pair<Release, Release>> pairs() {
  const Release broker = Release::broker();
  return {{broker, broker},
          {broker, Release::real("2.10")},
          {broker, Release::real("newest")},
          {Release::real("2.10"), broker},
          {Release::real("newest"), broker}};
}

void check_pair(const ServerProcess& hub, const ServerProcess& spoke) {
  support::wait_for_leafs(hub, 1);
  support::wait_for_leafs(spoke, 1);
  support::check_message(hub, spoke);
  support::check_message(spoke, hub);
}

void reload_as(const ServerProcess& server, const ServerSettings& changed) {
  server.dir().file(server.name() + ".conf", changed.config);
  server.signal(SIGHUP);
  server.wait_for_log("Reloaded server configuration");
}

constexpr const char* kLimits =
    R"("limits":{"subs":-1,"data":-1,"payload":-1,"imports":-1,"exports":-1,"wildcards":true,"conn":-1,"leaf":-1})";

// An operator, an account known to both servers, and a user of it.
struct Signed {
  Signed() {
    for (
        const std::string& line : {
            std::string("key| op operator"),
            std::string("key| sys account"),
            std::string("key| acme account"),
            std::string("key| ann user"),
            std::string(
                R"(jwt| op_jwt by op {"sub":"@op@","nats":{"type":"operator","version":2,"system_account":"@sys@"}})"),
            account("sys_jwt", "sys"),
            account("acme_jwt", "acme"),
            std::string(
                R"(jwt| ann_jwt by acme {"sub":"@ann@","nats":{"type":"user","version":2,"subs":-1,"data":-1,"payload":-1}})"),
        }) {
      REQUIRE(jwt_issuer.define(line));
    }
    dir.file("ann.creds",
             jwt_issuer.filled("-----BEGIN NATS USER JWT-----\n@ann_jwt@\n------END NATS USER "
                               "JWT------\n\n-----BEGIN USER NKEY SEED-----\n@ann.seed@\n------END "
                               "USER NKEY SEED------\n"));
  }

  static std::string account(const std::string& name, const std::string& key) {
    return "jwt| " + name + " by op {\"sub\":\"@" + key + "@\",\"name\":\"" + key +
           "\",\"nats\":{\"type\":\"account\",\"version\":2," + kLimits + "}}";
  }

  std::string config() const {
    return jwt_issuer.filled(
        "operator: @op_jwt@\nresolver: MEMORY\n"
        "resolver_preload { @sys@: '@sys_jwt@', @acme@: '@acme_jwt@' }\n");
  }

  Wire client(const ServerProcess& server) const {
    Wire wire(server.port());
    const std::string nonce = wire.info()["nonce"].text();
    wire.send(jwt_issuer.filled(R"(CONNECT {"verbose":false,"jwt":"@ann_jwt@","sig":"@sign ann@"})",
                                nonce));
    wire.sync();
    return wire;
  }

  JwtIssuer jwt_issuer;
  TempDir dir;
};

}  // namespace

TEST_SUITE("broker: leaf nodes, secured") {
  TEST_CASE("leaf nodes use TLS after or before INFO") {
    const Authority authority;
    const auto certificate = authority.issue("server", "leaf");
    for (const auto& [hub_release, spoke_release] : pairs()) {
      for (const std::string first : {"", "handshake_first: true"}) {
        CAPTURE(hub_release.version);
        CAPTURE(spoke_release.version);
        CAPTURE(first);
        const int port = free_port();
        const ServerProcess hub(
            hub_settings("HUB", hub_release, port, authority.tls_block(certificate, first)));
        const ServerProcess spoke(spoke_settings(
            "SPOKE",
            spoke_release,
            {port},
            fmt::format("tls {{ ca_file: \"{}\"\n{} }}", authority.file().string(), first)));
        check_pair(hub, spoke);
      }
    }
  }

  TEST_CASE("a reload changes the trusted certificates and the handshake order on both ends") {
    const Authority authority;
    const Authority other;
    const auto certificate = authority.issue("server", "leaf");
    const std::string strict = authority.tls_block(certificate, "verify: true");
    const std::string first = authority.tls_block(certificate, "verify: true, first: true");
    const std::string stranger = fmt::format("tls {{ ca_file: \"{}\" }}", other.file().string());
    for (const auto& [hub_release, spoke_release] : pairs()) {
      CAPTURE(hub_release.version);
      CAPTURE(spoke_release.version);
      const int port = free_port();
      const ServerProcess hub(hub_settings("HUB", hub_release, port, strict, "server_name: HUB"));
      const ServerProcess spoke(
          spoke_settings("SPOKE", spoke_release, {port}, stranger, "server_name: SPOKE"));
      spoke.wait_for_log("TLS leafnode handshake error");
      reload_as(spoke, spoke_settings("SPOKE", spoke_release, {port}, first, "server_name: SPOKE"));
      reload_as(hub, hub_settings("HUB", hub_release, port, first, "server_name: HUB"));
      check_pair(hub, spoke);
    }
  }

  TEST_CASE("a hub with an untrusted certificate is rejected") {
    const Authority authority;
    const Authority other;
    const auto certificate = other.issue("server", "stranger");
    for (const auto& [hub_release, spoke_release] : pairs()) {
      CAPTURE(hub_release.version);
      CAPTURE(spoke_release.version);
      const int port = free_port();
      const ServerProcess hub(hub_settings("HUB", hub_release, port, other.tls_block(certificate)));
      const ServerProcess spoke(
          spoke_settings("SPOKE",
                         spoke_release,
                         {port},
                         fmt::format("tls {{ ca_file: \"{}\" }}", authority.file().string()),
                         "debug: true"));
      spoke.wait_for_log("Starting TLS leafnode client handshake");
      spoke.wait_for_log(
          "TLS leafnode handshake error: tls: failed to verify certificate: x509: certificate "
          "signed by unknown authority");
      CHECK(support::leafs(hub) == 0);
    }
  }

  TEST_CASE("a leaf node with a credentials file is bound to its account") {
    const Signed world;
    for (const auto& [hub_release, spoke_release] : pairs()) {
      CAPTURE(hub_release.version);
      CAPTURE(spoke_release.version);
      const int port = free_port();
      const ServerProcess hub(hub_settings("HUB", hub_release, port, {}, world.config()));
      const ServerProcess spoke(
          spoke_settings("SPOKE",
                         spoke_release,
                         {port},
                         world.jwt_issuer.filled("account: @acme@\ncreds: \"") +
                             (world.dir / "ann.creds").string() + "\"",
                         world.config()));
      support::wait_for_leafs(hub, 1);
      support::wait_for_leafs(spoke, 1);
      Wire subscriber = world.client(spoke);
      subscriber.send("SUB news 1");
      subscriber.sync();
      Wire publisher = world.client(hub);
      support::wait_for_interest(publisher, subscriber, "news");
      const auto leafz = support::http_get(hub.monitor_port(), "/leafz").json();
      CHECK(leafz["leafs"].items().at(0)["account"].text() == world.jwt_issuer.filled("@acme@"));
    }
  }

  TEST_CASE("a leaf node authenticates with an nkey") {
    JwtIssuer jwt_issuer;
    REQUIRE(jwt_issuer.define("key| edge user"));
    for (const auto& [hub_release, spoke_release] : pairs()) {
      CAPTURE(hub_release.version);
      CAPTURE(spoke_release.version);
      const int port = free_port();
      const ServerProcess hub(hub_settings(
          "HUB", hub_release, port, jwt_issuer.filled("authorization { nkey: @edge@ }")));
      const ServerProcess spoke(
          spoke_settings("SPOKE", spoke_release, {port}, jwt_issuer.filled("nkey: @edge.seed@")));
      check_pair(hub, spoke);
    }
  }
}
