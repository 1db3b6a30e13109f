// SPDX-License-Identifier: Apache-2.0
#include "net/dialer.h"

#include "base/files.h"
#include "cluster/io/http_monitoring_client.h"
#include "net/nats_connection.h"
#include "net/port_check.h"
#include "net/server_name.h"
#include "net/socket.h"
#include "net/tunnel_process.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/server_process.h"

#include <atomic>
#include <csignal>
#include <memory>
#include <optional>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using base::ErrorCode;
using namespace std::chrono_literals;

// Its far end is 127.0.0.1, whatever the host is.
struct FakeTunnel final : net::Tunnel {
  base::Result<base::Descriptor> connect(const plan::Address& address) override {
    ++uses;
    if (failure) return base::Error(*failure, "the tunnel fails");
    return net::connect_tcp(net::socket_addresses({"127.0.0.1", address.port}), 10s);
  }

  int interruptions() const override { return 0; }

  std::optional<ErrorCode> failure;
  std::atomic<int> uses = 0;
};

// A host with a route for the duration of a test.
struct TunneledHost {
  explicit TunneledHost(std::string name) : host(std::move(name)) {
    net::add_route(host, {.id = "test", .tunnel = tunnel});
  }

  ~TunneledHost() { net::add_route(host, {}); }

  plan::Address at(int port) const { return {host, port}; }

  net::TunnelStatus status() const { return net::tunnel_status(std::vector{at(0)}); }

  std::string host;
  std::shared_ptr<FakeTunnel> tunnel = std::make_shared<FakeTunnel>();
};

// The servers listen only on 127.0.0.1, so this address refuses like a firewall.
constexpr const char* kBehindFirewall = "127.0.0.77";

}  // namespace

TEST_SUITE("net: the dialer") {
  TEST_CASE("a directly reachable server needs no tunnel, even to detect that it has stopped") {
    const TunneledHost host("127.0.0.1");
    std::optional<support::ServerProcess> server(support::ServerSettings{});
    const auto address = host.at(server->port());
    CHECK(net::fetch_server_info(address, 10s));
    server.reset();
    CHECK(net::refuses_connections(address, 10s));
    CHECK(host.tunnel->uses == 0);
    CHECK_FALSE(host.status().is_used);
  }

  TEST_CASE("monitoring and clients use the tunnel if a firewall refuses") {
    const TunneledHost host(kBehindFirewall);
    const support::ServerProcess server({.monitored = true});
    cluster::HttpMonitoringClient monitoring(host.at(server.monitor_port()));
    CHECK(monitoring.request(cluster::MonitoringEndpoint::varz, {}, 10s));
    net::ConnectSettings settings;
    settings.servers = {net::client_url(host.at(server.port()))};
    const auto client = net::NatsConnection::open(settings);
    REQUIRE(client);
    CHECK((*client)->flush(10s));
    CHECK(host.status().is_used);
    CHECK(host.status().failure.empty());
  }

  TEST_CASE("a broken tunnel is not reported as a stopped server") {
    const TunneledHost host(kBehindFirewall);
    std::optional<support::ServerProcess> server(support::ServerSettings{});
    const auto address = host.at(server->port());
    REQUIRE(net::dial(address, 10s));
    for (const auto failure : {ErrorCode::timeout, ErrorCode::io, ErrorCode::invalid}) {
      host.tunnel->failure = failure;
      CHECK_FALSE(net::refuses_connections(address, 10s));
      CHECK(host.status().failure == "the tunnel fails");
    }
    host.tunnel->failure.reset();
    server.reset();
    CHECK(net::refuses_connections(address, 10s));
    CHECK(host.status().failure.empty());
    CHECK(host.status().interruptions > 0);
  }

  TEST_CASE("a refused connection is trusted if the tunnel confirms it or tunneling is forbidden") {
    const TunneledHost host("127.0.0.1");
    const auto closed = host.at(support::free_port());
    CHECK(net::refuses_connections(closed, 10s));
    CHECK_FALSE(host.status().is_used);
    host.tunnel->failure = ErrorCode::invalid;
    CHECK(net::refuses_connections(closed, 10s));
    host.tunnel->failure = ErrorCode::timeout;
    CHECK_FALSE(net::refuses_connections(closed, 10s));
  }

  TEST_CASE("the loopback address of a remote host never connects to the local host") {
    const support::ServerProcess server({});
    const plan::Node node{.client = {"127.0.0.1", server.port()},
                          .executor = {.type = "ssh", .host = "ann@h1"}};
    const TunneledHost host(net::client_address(node).host);
    net::ConnectSettings settings;
    settings.servers = {net::client_url(node)};
    CHECK(net::NatsConnection::open(settings));
    host.tunnel->failure = ErrorCode::io;
    CHECK_FALSE(net::NatsConnection::open(settings));
  }

  TEST_CASE("a name that was given for a server also applies through a tunnel") {
    const support::Authority authority;
    const auto certificate = authority.issue("server", "server", {}, "nats.shop.example");
    const support::ServerProcess server({.config = authority.tls_block(certificate)});
    const TunneledHost host(kBehindFirewall);
    net::ConnectSettings settings;
    settings.servers = {net::client_url(host.at(server.port()))};
    settings.auth.ca = authority.file();
    net::expect_server_name(host.at(server.port()), "other.example");
    const auto wrong = net::NatsConnection::open(settings);
    REQUIRE_FALSE(wrong);
    CHECK(wrong.error().what.find("not for the name other.example") != std::string::npos);
    net::expect_server_name(host.at(server.port()), "nats.shop.example");
    CHECK(net::NatsConnection::open(settings));
  }

  TEST_CASE("a certificate covers its names, and a wildcard stands for one label") {
    const net::Certificate certificate{
        .sha256 = {},
        .expires_at = {},
        .hosts = {"DNS:*.shop.example", "DNS:NATS", "IP Address:0:0:0:0:0:0:0:1"}};
    for (const auto* host : {"n1.shop.example", "nats", "::1"})
      CHECK_MESSAGE(certificate.covers(host), host);
    for (const auto* host : {"shop.example", "a.n1.shop.example", "localhost", "127.0.0.1", ""})
      CHECK_FALSE_MESSAGE(certificate.covers(host), host);
  }

  TEST_CASE("a certificate for another name needs a tunnel or that name, and the right CA") {
    const support::Authority authority;
    const auto certificate = authority.issue("server", "server", {}, "nats.shop.example");
    const support::ServerProcess server({.config = authority.tls_block(certificate)});
    net::ConnectSettings settings;
    settings.servers = {fmt::format("nats://localhost:{}", server.port())};
    settings.auth.ca = authority.file();
    const auto wrong = net::NatsConnection::open(settings);
    REQUIRE_FALSE(wrong);
    CHECK(wrong.error().what.find("--tlsname nats.shop.example") != std::string::npos);
    settings.auth.tls_name = "nats.shop.example";
    CHECK(net::NatsConnection::open(settings));

    const TunneledHost host(kBehindFirewall);
    settings.servers = {net::client_url(host.at(server.port()))};
    settings.auth.tls_name = "other.example";
    CHECK_FALSE(net::NatsConnection::open(settings));
    settings.auth.tls_name.clear();
    CHECK(net::NatsConnection::open(settings));
    const support::Authority other;
    settings.auth.ca = other.file();
    CHECK_FALSE(net::NatsConnection::open(settings));
  }

  TEST_CASE("a killed tunnel process is restarted, and its sockets are cleaned up") {
    const auto command = [](const plan::fs::path& socket) {
      return std::vector<std::string>{
          "sh", "-c", R"(echo $$ >"$0"; echo ready; exec sleep 600)", socket.string()};
    };
    std::optional<net::TunnelProcess> process;
    process.emplace(net::TunnelProcess::Program{"test", command, "ready", nullptr});
    const auto first = process->open();
    REQUIRE(first);
    ::kill(std::stoi(base::read_or_empty(*first)), SIGKILL);
    auto second = first;
    support::eventually("it runs again", [&] {
      second = process->open();
      return second && *second != *first;
    });
    CHECK(process->interruptions() == 1);
    process.reset();
    support::eventually("the sockets are gone",
                        [&] { return !exists(*first) && !exists(*second); });
  }
}
