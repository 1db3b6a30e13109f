// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/scenario.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

constexpr auto kBcrypt =
    "write common.conf 'authorization { users: [{user: app, password: \"$2a$11$hash\"}] }'\n";

// Three servers that share `count` devices. Each takes two seconds to reconnect.
struct Devices : simulation::Scenario {
  explicit Devices(int count, const std::string& setup = {}, const std::string& options = {}) {
    play(setup + "cluster A,B,C\n");
    for (const auto* server : {"A", "B", "C"})
      play(fmt::format("client meter numbered on={} count={} reconnect-wait=2s {}\n",
                       server,
                       (count + 2) / 3,
                       options));
  }

  int peak_kick_rate() {
    int peak = 0;
    for (const auto& [second, count] : world().kicks)
      peak = std::max(peak, count);
    return peak;
  }

  auto count_offline() {
    return std::ranges::count(world().clients, "", &simulation::Client::host);
  }
};

struct ListingCost {
  int requests = 0;
  std::int64_t connections = 0;
};

ListingCost upgrade_devices(int count) {
  Devices devices(count);
  devices.play(fmt::format(R"(
$ natsctl upgrade plan.yaml --yes
expect exit 0
expect output 'moved at a steady rate in lame duck mode'
expect not output 'drained in'
expect A,B,C serves {} to {}
)",
                           count / 5,
                           count * 2 / 5 + 1));
  // Lame duck mode spreads the clients of a server over 69 s.
  CHECK(devices.peak_kick_rate() <= count / 69);
  MESSAGE(count,
          " clients: ",
          devices.world().requests.at("connz"),
          " requests list ",
          devices.world().listed_connections,
          " connections");
  return {devices.world().requests.at("connz"), devices.world().listed_connections};
}

void check_linear_growth(int few_clients, int factor) {
  const auto few = upgrade_devices(few_clients);
  const auto many = upgrade_devices(few_clients * factor);
  CHECK(many.requests <= 2 * few.requests);
  CHECK(many.connections <= factor * few.connections);
}

}  // namespace

TEST_CASE("system: the /connz load grows at most linearly from 2,500 to 10,000 clients") {
  check_linear_growth(2'500, 4);
}

TEST_CASE("the /connz load grows at most linearly from 10,000 to 100,000 clients" *
          doctest::test_suite("scale") * doctest::skip()) {
  check_linear_growth(10'000, 10);
}

TEST_CASE("system: only the busy clients of a large cluster are moved before lame duck mode") {
  Devices devices(2100);
  devices.play(R"(
client orders on=A count=4 busy sub=orders
client idle on=B count=5
client idle on=C count=5
at A/activate-release: kill
$ natsctl upgrade plan.yaml --yes
)");
  const auto& closed = devices.world().hosts.at("A").server->closed;
  CHECK(closed.size() >= 2);  // the rest follow in lame duck mode if one returns to A
  CHECK(std::ranges::count(closed, "orders", &nats::ConnInfo::name) == std::ssize(closed));
}

// Simulated clients choose any server, so a few are back on A when its port closes.
TEST_CASE("system: a drain by rate slows down to what the other servers can authenticate") {
  Devices devices(2100, kBcrypt, "user=app sub=commands");
  devices.play(R"(
B authenticates-in 200ms
C authenticates-in 200ms
at A/activate-release: kill
$ natsctl upgrade plan.yaml --yes
expect output 'moved at a rate that the other servers can authenticate'
expect A serves 0 to 70
wait 10s
)");
  CHECK(devices.count_offline() == 0);
}

TEST_CASE("system: a rebalance of a large cluster stops early if clients do not reconnect") {
  simulation::Scenario().play(R"(
cluster A,B,C
client meter numbered on=A count=3000 never-reconnects
$ natsctl rebalance plan.yaml
expect output 'some clients have not reconnected'
expect not exit 0
expect A serves 2990 to 2999
)");
}

TEST_CASE("system: a rebalance of a large cluster stops early if clients know only one server") {
  simulation::Scenario scenario;
  scenario.play(R"(
cluster A,B,C
client meter numbered on=A count=3000 pinned
$ natsctl rebalance plan.yaml
expect output 'reconnect to the same server'
)");
  CHECK(scenario.world().hosts.at("A").server->closed.size() <= 10);
}

TEST_CASE(
    "system: a run on a large cluster pauses after the first server if devices do not reconnect") {
  Devices(2100, {}, "never-reconnects").play(R"(
$ natsctl upgrade plan.yaml --yes
expect not exit 0
expect output missing-clients
expect B,C unrestarted
)");
}
