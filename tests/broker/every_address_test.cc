// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"
#include "tests/skip.h"
#include "tests/support/certificates.h"
#include "tests/support/eventually.h"
#include "tests/support/own_network.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <stdexcept>

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

namespace {

Wire over_ipv6(int port) {
  const int socket = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_addr = in6addr_loopback;
  address.sin6_port = htons(static_cast<std::uint16_t>(port));
  if (::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) != 0) {
    ::close(socket);
    throw std::runtime_error("no listener on [::1]:" + std::to_string(port));
  }
  return Wire::on(socket);
}

std::string client_ip(Wire& client) {
  const auto info = base::Json::parse(client.line().substr(5));
  return (*info)["client_ip"].text();
}

std::string page(Wire wire) {
  wire.send_raw("GET /varz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  return wire.line();
}

// Replaces the hosts file for this thread and its child processes. Returns false if the host does
// not permit this.
bool replace_hosts_file(const std::filesystem::path& file) {
  return ::unshare(CLONE_NEWNS) == 0 &&
         ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
         ::mount(file.c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) == 0;
}

bool answers(const std::function<Wire()>& connect) {
  try {
    connect();
    return true;
  } catch (const std::runtime_error&) {
    return false;
  }
}

// Checks a `host` that means all addresses. Monitoring reports it as configured.
void check_every_address(const Release& release, const std::string& host) {
  CAPTURE(release.version);
  CAPTURE(host);
  const std::string shown = host == "::" ? "[::]" : host;
  ServerSettings settings;
  settings.release = release;
  settings.monitored = true;
  settings.clustered = true;
  settings.cluster_port = 6222;
  settings.arguments = {"-a", host, "-cluster", "nats://" + shown + ":6222"};
  const ServerProcess server(settings);
  Wire four(server.port());
  CHECK(client_ip(four) == "127.0.0.1");
  Wire six = over_ipv6(server.port());
  CHECK(client_ip(six) == "::1");
  CHECK(page(Wire(server.monitor_port())) == "HTTP/1.1 200 OK");
  CHECK(page(over_ipv6(server.monitor_port())) == "HTTP/1.1 200 OK");
  support::eventually("the route port is open", [] { return answers([] { return Wire(6222); }); });
  CHECK(over_ipv6(6222).line().starts_with("INFO {"));
  CHECK(Wire(6222).line().starts_with("INFO {"));
  server.wait_for_log("Listening for client connections on " + shown + ":" +
                      std::to_string(server.port()));
}

}  // namespace

TEST_SUITE("broker: every address") {
  TEST_CASE("0.0.0.0 and :: listen on IPv4 and IPv6, as in nats-server") {
    support::in_own_network([] {
      for (const auto& release : {Release::broker(), Release::real("newest")})
        for (const char* host : {"0.0.0.0", "::"})
          check_every_address(release, host);
    });
  }

  TEST_CASE("every listener resolves a host name to its IPv4 address, as in nats-server") {
    const support::TempDir dir;
    const auto hosts = dir.file("hosts", "::1 localhost both\n127.0.0.1 localhost both\n::1 six\n");
    support::in_own_network([&] {
      if (!replace_hosts_file(hosts)) return support::skip("mount namespaces are not permitted");
      for (const auto& release : {Release::broker(), Release::real("2.10")}) {
        for (const std::string host : {"localhost", "both", "six"}) {
          CAPTURE(release.version);
          CAPTURE(host);
          ServerSettings settings;
          settings.release = release;
          settings.port = 4222;
          settings.may_fail = true;  // may not listen on 127.0.0.1
          settings.arguments = {"-a", host};
          settings.config = "accounts { SYS {} }\nsystem_account: SYS\nhttp: \"" + host +
                            ":8222\"\ncluster { name: X, listen: \"" + host +
                            ":6222\" }\ngateway { name: X, listen: \"" + host +
                            ":7222\" }\nleafnodes { listen: \"" + host +
                            ":7422\" }\nwebsocket { listen: \"" + host +
                            ":8080\", no_tls: true }\n";
          const ServerProcess server(settings);
          server.wait_for_log("Server is ready");
          for (const int port : {4222, 6222, 7222, 7422, 8080, 8222}) {
            CAPTURE(port);
            // nats-server opens its route listener after it has logged that it is ready.
            support::eventually("the port is open", [&] {
              return answers([&] { return Wire(port); }) ||
                     answers([&] { return over_ipv6(port); });
            });
            CHECK(answers([&] { return Wire(port); }) == (host != "six"));
            CHECK(answers([&] { return over_ipv6(port); }) == (host == "six"));
          }
        }
      }
    });
  }

  TEST_CASE("a certificate for 127.0.0.1 is valid for ::ffff:127.0.0.1") {
    const support::Authority authority;
    const auto certificate = authority.issue("server", "route");
    for (const auto& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const auto server = [&](const std::string& name, const std::string& routes) {
        ServerSettings settings = support::member(name, release);
        settings.cluster_name = "X";
        settings.config =
            "cluster { " + authority.tls_block(certificate) + "routes: [" + routes + "] }\n";
        return settings;
      };
      const ServerProcess first(server("A", ""));
      const ServerProcess second(server(
          "B", "\"nats://[::ffff:127.0.0.1]:" + std::to_string(first.cluster_port()) + "\""));
      support::wait_for_all_routes(first, second);
      const auto ip = [](const ServerProcess& of) {
        return support::http_get(of.monitor_port(), "/routez").json()["routes"].items()[0]["ip"];
      };
      CHECK(ip(first).text() == "127.0.0.1");
      CHECK(ip(second).text() == "127.0.0.1");
    }
  }

  TEST_CASE("a port in use for one address family counts as in use") {
    support::in_own_network([] {
      const ServerProcess here(ServerSettings{});
      ServerSettings every;
      every.port = here.port();
      every.arguments = {"-a", "0.0.0.0"};
      every.may_fail = true;
      ServerProcess server(every);
      CHECK(server.wait_for_exit() == 1);
      CHECK(server.log().find("listen tcp 0.0.0.0:" + std::to_string(here.port()) +
                              ": bind: address already in use") != std::string::npos);
    });
  }
}
