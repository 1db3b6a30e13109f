// SPDX-License-Identifier: Apache-2.0
#include "tests/support/eventually.h"
#include "tests/support/server_process.h"
#include "tests/support/wire.h"

#include <array>

#include <doctest/doctest.h>
#include <sys/resource.h>

using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// Protection of the monitoring port against misbehaving HTTP clients.

namespace {

constexpr char kRequest[] = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n";

ServerSettings monitored(const Release& release) {
  ServerSettings settings;
  settings.release = release;
  settings.monitored = true;
  return settings;
}

void check_served(Wire& wire) {
  wire.send_raw(kRequest);
  CHECK(wire.line() == "HTTP/1.1 200 OK");
  while (!wire.line().empty()) {
  }
  constexpr std::string_view kBody = R"({"status":"ok"})";
  CHECK(wire.bytes(kBody.size()) == kBody);
}

}  // namespace

TEST_SUITE("broker: monitoring port") {
  TEST_CASE("an incomplete request is closed after five seconds, an idle connection is kept") {
    struct Peers {
      explicit Peers(const Release& release)
          : server(monitored(release)),
            idle(server.monitor_port()),
            silent(server.monitor_port()),
            partial(server.monitor_port()),
            second(server.monitor_port()) {}

      ServerProcess server;
      Wire idle;     // sends nothing after its first response
      Wire silent;   // never sends anything
      Wire partial;  // sends an incomplete first request
      Wire second;   // sends an incomplete second request
    };

    Peers ours(Release::broker());
    Peers theirs(Release::real("2.10"));
    const auto started = std::chrono::steady_clock::now();
    for (Peers* peers : {&ours, &theirs}) {
      check_served(peers->idle);
      check_served(peers->second);
      peers->partial.send_raw("GET /healthz HTTP/1.1\r\n");
      peers->second.send_raw("GET /healthz HTTP/1.1\r\n");
    }
    for (Peers* peers : {&ours, &theirs}) {
      CAPTURE(peers == &ours);
      for (Wire* wire : {&peers->silent, &peers->partial, &peers->second})
        CHECK(wire->closed());
      CHECK(std::chrono::steady_clock::now() - started > std::chrono::seconds(4));
      check_served(peers->idle);
    }
  }

  TEST_CASE("pipelined requests are answered in order, even on a half-closed connection") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const ServerProcess server(monitored(release));
      Wire wire(server.monitor_port());
      std::string requests;
      for (int i = 0; i < 50; ++i)
        requests += "GET /connz?limit=" + std::to_string(i + 1) + " HTTP/1.1\r\nHost: a\r\n\r\n";
      wire.send_raw(requests);
      for (int i = 0; i < 50; ++i)
        wire.line_with("\"limit\": " + std::to_string(i + 1) + ",");
      wire.send_raw(kRequest);
      wire.finish();
      CHECK(wire.rest().ends_with("{\"status\":\"ok\"}"));
    }
  }

  TEST_CASE("connections that flood the monitoring port do not lock out others") {
    const ServerProcess server(monitored(Release::broker()));
    const rlimit few{400, 400};
    REQUIRE(::prlimit(server.pid(), RLIMIT_NOFILE, &few, nullptr) == 0);
    std::vector<Wire> strangers;
    for (int i = 0; i < 600; ++i) {
      strangers.emplace_back(server.monitor_port());
      strangers.back().send_raw("GET /healthz HTTP/1.1\r\n");
    }
    Wire client = Wire::client(server.port());
    client.sync();
    CHECK(support::http_get(server.monitor_port(), "/healthz").status == 200);
  }
}
