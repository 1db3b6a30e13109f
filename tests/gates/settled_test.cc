// SPDX-License-Identifier: Apache-2.0
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using namespace jetstream_fixture;

TEST_SUITE("gates: settled") {
  TEST_CASE("up to 2.9.16 a single 'not current' of a healthy server under load is tolerated") {
    JetStreamFixture fixture;
    const auto evaluate = [&](const std::string& version, const std::string& error, bool healthy) {
      auto seen = fixture.now();
      auto& d = seen.nodes["D"];
      d.varz->version = version;
      d.healthz->status = "unavailable";
      d.healthz->error = error;
      d.previous_poll.emplace().healthy = healthy;
      return gates::all_met(gates::evaluate(
          {"healthz-ok"},
          {fixture.plan, fixture.step, seen, fixture.before, fixture.clock.now(), false}));
    };
    const std::string flap = "JetStream stream 'APP > ORDERS' is not current";
    CHECK(evaluate("2.9.10", flap, true));
    CHECK_FALSE(evaluate("2.9.10", flap, false));
    CHECK_FALSE(evaluate("2.10.27", flap, true));
    CHECK_FALSE(evaluate("2.9.10", "failed to be ready for connections after 1ms: server", true));
  }

  TEST_CASE("as many clients as before are back, or nearly") {
    JetStreamFixture fixture;
    const auto clients = [&](std::size_t count) {
      fixture.cluster.change("A",
                             [&](auto& a) { a.clients = std::vector<std::string>(count, "one"); });
    };
    clients(20);
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    clients(18);
    CHECK(fixture.is_met({"clients-reconnected"}));
    clients(17);
    CHECK(has(fixture.unmet("clients-reconnected"),
              "17 clients, expected at least 18 of the previous 20"));
    clients(5);
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    clients(4);  // of a few clients, one may disconnect for good
    CHECK(fixture.is_met({"clients-reconnected"}));
    clients(3);
    CHECK(has(fixture.unmet("clients-reconnected"),
              "3 clients, expected at least 4 of the previous 5"));
    fixture.before.clear();
    CHECK_FALSE(fixture.is_met({"clients-reconnected"}));
  }

  TEST_CASE("recent errors are compared with the baseline rate") {
    JetStreamFixture fixture;
    const auto evaluate = [&](std::uint64_t errors) {
      auto seen = fixture.now();
      for (const auto* name : {"A", "B", "D"}) {
        auto& earlier = seen.nodes[name].oldest_poll.emplace();
        earlier.taken = seen.nodes[name].taken - 5s;
        earlier.api_errors = 100;
      }
      auto api = base::Json::object({{"errors", 100 + errors}});
      seen.nodes["B"].varz->jetstream.set("stats", base::Json::object({{"api", std::move(api)}}));
      for (const auto* name : {"A", "D"})
        seen.nodes[name].oldest_poll->api_errors = 0;
      return gates::all_met(gates::evaluate(
          {"api-errors-at-baseline"},
          {fixture.plan, fixture.step, seen, fixture.before, fixture.clock.now(), false}));
    };
    CHECK(evaluate(0));
    CHECK_FALSE(evaluate(1));
    fixture.before["B"].up = 1h;
    fixture.before["B"].api_errors = 3600;  // one per second, as before the run
    CHECK(evaluate(8));
    CHECK_FALSE(evaluate(30));
  }
}
