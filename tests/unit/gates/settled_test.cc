// SPDX-License-Identifier: Apache-2.0
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;

TEST_SUITE("gates: settled") {
  TEST_CASE("a healthy server may be reported as 'not current' in a single sample") {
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
    CHECK(evaluate("2.10.27", flap, true));
    CHECK_FALSE(evaluate("2.9.10", "failed to be ready for connections after 1ms: server", true));
  }
}
