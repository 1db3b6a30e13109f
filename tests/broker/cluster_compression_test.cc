// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/mesh.h"

#include <memory>
#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>

using support::member;
using support::Release;
using support::ServerProcess;
using support::ServerSettings;
using support::Wire;

// Compressed routes between nats-broker and real servers, dialed from either side.

namespace {

ServerSettings named(const std::string& name, const Release& release, const std::string& mode) {
  ServerSettings settings = member(name, release);
  settings.cluster_name = "X";
  if (!mode.empty()) settings.config = "cluster { compression: " + mode + " }";
  return settings;
}

// Returns the compression modes of a server's pool routes.
std::set<std::string> modes(const ServerProcess& server) {
  std::set<std::string> found;
  const auto routez = support::http_get(server.monitor_port(), "/routez").json();
  for (const auto& route : routez["routes"].items()) {
    if (route["account"].text().empty()) found.insert(route["compression"].text());
  }
  return found;
}

// Checks that messages of all sizes arrive completely and in order.
void check_order(const ServerProcess& here, const ServerProcess& there) {
  Wire subscriber = Wire::client(there.port());
  subscriber.send("SUB order." + here.name() + " 1");
  subscriber.sync();
  support::check_request(here, there);  // waits until interest is propagated
  Wire publisher = Wire::client(here.port());
  std::vector<std::string> payloads;
  std::uint32_t noise = 1;
  for (int number = 0; number < 300; ++number) {
    std::string payload = fmt::format("{} ", number);
    const int bytes = number % 50 == 7 ? 200'000 : number % 3 * 100;
    const auto size = static_cast<std::size_t>(bytes);
    while (payload.size() < size) {
      noise = noise * 1664525 + 1013904223;
      payload += number % 2 == 0 ? static_cast<char>('a' + (noise >> 28U)) : 'x';
    }
    publisher.send(fmt::format("PUB order.{} {}\r\n{}", here.name(), payload.size(), payload));
    payloads.push_back(std::move(payload));
  }
  for (const std::string& payload : payloads) {
    subscriber.line_with("MSG order.");
    REQUIRE((subscriber.line() == payload));
  }
}

struct Pairing {
  std::string seed_mode;
  std::string dialer_mode;
  std::string seen_by_seed;
  std::string seen_by_dialer;
};

void check_pair(const Release& seed, const Release& dialer, const Pairing& pairing) {
  CAPTURE(pairing.seed_mode);
  CAPTURE(pairing.dialer_mode);
  const ServerProcess a(named("A", seed, pairing.seed_mode));
  auto settings = named("B", dialer, pairing.dialer_mode);
  settings.routes = {a.cluster_port()};
  const ServerProcess b(settings);
  support::wait_for_remotes(a, 1);
  support::wait_for_remotes(b, 1);
  check_order(a, b);
  check_order(b, a);
  CHECK(modes(a) == std::set<std::string>{pairing.seen_by_seed});
  CHECK(modes(b) == std::set<std::string>{pairing.seen_by_dialer});
}

void check_pairs(const Release& seed, const Release& dialer) {
  for (const Pairing& pairing :
       {Pairing{"s2_fast", "s2_fast", "s2_fast", "s2_fast"},
        Pairing{"accept", "s2_better", "s2_better", "s2_better"},
        Pairing{"s2_best", "accept", "s2_best", "s2_best"},
        Pairing{"{ mode: s2_auto, rtt_thresholds: [5s] }", "accept", "s2_uncompressed", "s2_fast"},
        Pairing{"off", "s2_fast", "off", "off"},
        Pairing{"accept", "accept", "off", "off"}})
    check_pair(seed, dialer, pairing);
}

}  // namespace

TEST_SUITE("broker: compressed routes") {
  TEST_CASE("route compression between two brokers") {
    check_pairs(Release::broker(), Release::broker());
  }
  TEST_CASE("route compression: nats-broker dials 2.10") {
    check_pairs(Release::real("2.10"), Release::broker());
  }
  TEST_CASE("route compression: 2.10 dials nats-broker") {
    check_pairs(Release::broker(), Release::real("2.10"));
  }
  TEST_CASE("route compression: nats-broker dials the newest release") {
    check_pairs(Release::real("newest"), Release::broker());
  }
  TEST_CASE("route compression: the newest release dials nats-broker") {
    check_pairs(Release::broker(), Release::real("newest"));
  }

  TEST_CASE("a route to 2.9 works without compression") {
    const Pairing pairing{"", "s2_fast", "", "not supported"};
    check_pair(Release::real("2.9"), Release::broker(), pairing);
  }

  TEST_CASE("a mesh of three releases and nats-broker compresses where supported") {
    const ServerProcess a(named("A", Release::broker(), "s2_fast"));
    std::vector<std::unique_ptr<ServerProcess>> others;
    for (const char* line : {"2.9", "2.10", "newest"}) {
      auto settings = named(
          fmt::format("N{}", others.size()), Release::real(line), others.empty() ? "" : "s2_auto");
      settings.routes = {a.cluster_port()};
      others.push_back(std::make_unique<ServerProcess>(settings));
    }
    support::check_full_mesh({&a, others[0].get(), others[1].get(), others[2].get()});
  }
}
