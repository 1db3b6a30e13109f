// SPDX-License-Identifier: Apache-2.0
#include "tests/broker/leaf_pair.h"

#include <csignal>

using support::Release;
using support::ServerProcess;
using support::Wire;

// Compressed leaf node connections between nats-broker and real servers, dialed from either side.

namespace {

// Returns an empty string if there is no connection.
std::string mode_of(const ServerProcess& server) {
  const auto leafs = support::http_get(server.monitor_port(), "/leafz").json()["leafs"].items();
  return leafs.empty() ? std::string() : leafs[0]["compression"].text();
}

std::string line_for(const std::string& mode) {
  return mode.empty() ? mode : "compression: " + mode;
}

// Checks that payloads of many compression blocks arrive unchanged.
void check_large(const ServerProcess& from, const ServerProcess& to) {
  Wire subscriber = Wire::client(to.port());
  subscriber.send("SUB large 1");
  subscriber.sync();
  Wire publisher = Wire::client(from.port());
  support::wait_for_interest(publisher, subscriber, "large");
  std::string payload;
  std::uint32_t noise = 1;
  while (payload.size() < 300'000) {
    noise = noise * 1664525 + 1013904223;
    payload += static_cast<char>('a' + (noise >> 28U));
  }
  publisher.send(fmt::format("PUB large {}\r\n{}", payload.size(), payload));
  subscriber.line_with("MSG large 1 300000");
  CHECK((subscriber.line() == payload));
}

struct Modes {
  std::string hub;
  std::string spoke;
  std::string seen_by_hub;  // expected prefix
  std::string seen_by_spoke;
};

void check_modes(const Release& above, const Release& below, const Modes& modes) {
  CAPTURE(modes.hub);
  CAPTURE(modes.spoke);
  const int port = support::free_port();
  const ServerProcess hub(support::hub_settings("HUB", above, port, line_for(modes.hub)));
  const ServerProcess spoke(support::spoke_settings("SPOKE", below, {port}, line_for(modes.spoke)));
  support::wait_for_leafs(hub, 1);
  support::wait_for_leafs(spoke, 1);
  CHECK(mode_of(hub).starts_with(modes.seen_by_hub));
  CHECK(mode_of(spoke).starts_with(modes.seen_by_spoke));
  for (const auto& [from, to] : {std::pair(&hub, &spoke), std::pair(&spoke, &hub)}) {
    support::check_message(*from, *to);
    check_large(*from, *to);
  }
}

void check_all(const Release& above, const Release& below) {
  const std::string near = "{ mode: s2_auto, rtt_thresholds: [5s] }";
  const std::string slow = "{ mode: s2_auto, rtt_thresholds: [0ms, 5s] }";
  for (const Modes& modes : {Modes{"", "", "s2_", "s2_"},
                             Modes{near, near, "s2_uncompressed", "s2_uncompressed"},
                             Modes{"s2_better", "s2_best", "s2_better", "s2_best"},
                             Modes{"accept", slow, "s2_fast", "s2_fast"},
                             Modes{"off", "s2_fast", "off", "off"},
                             Modes{"on", "off", "off", "off"}})
    check_modes(above, below, modes);
}

}  // namespace

TEST_SUITE("broker: compressed leaf connections") {
  TEST_CASE("leaf node compression between real servers") {
    check_all(Release::real("2.10"), Release::real("2.10"));
  }
  TEST_CASE("leaf node compression between brokers") {
    check_all(Release::broker(), Release::broker());
  }
  TEST_CASE("leaf node compression with 2.10 as the hub") {
    check_all(Release::real("2.10"), Release::broker());
  }
  TEST_CASE("leaf node compression with 2.10 as the leaf node") {
    check_all(Release::broker(), Release::real("2.10"));
  }
  TEST_CASE("leaf node compression with the newest release") {
    check_all(Release::real("newest"), Release::broker());
    check_all(Release::broker(), Release::real("newest"));
  }
  TEST_CASE("a leaf node connection to 2.9 works without compression") {
    check_modes(Release::real("2.9"), Release::broker(), {"", "s2_fast", "", "not supported"});
    check_modes(Release::broker(), Release::real("2.9"), {"s2_fast", "", "not supported", ""});
  }

  TEST_CASE("a reload of the hub renegotiates compression") {
    for (const Release& release : {Release::broker(), Release::real("2.10")}) {
      CAPTURE(release.binary.string());
      const int port = support::free_port();
      const auto settings = [&](const std::string& mode) {
        return support::hub_settings("HUB", release, port, line_for(mode), "server_name: HUB");
      };
      const ServerProcess hub(settings("off"));
      const ServerProcess spoke(support::spoke_settings("SPOKE", Release::broker(), {port}));
      support::eventually("nothing is compressed", [&] { return mode_of(spoke) == "off"; });
      hub.dir().file("HUB.conf", settings("s2_fast").config);
      hub.signal(SIGHUP);
      hub.wait_for_log("Reloaded: LeafNode compression settings");
      support::eventually("the hub compresses", [&] { return mode_of(hub) == "s2_fast"; });
      support::check_message(hub, spoke);
    }
  }
}
