// SPDX-License-Identifier: Apache-2.0

// Kills natsctl with SIGKILL at every journal record of an upgrade: before, during and after its
// write. Each place has its own upgrade, which is resumed; its final state is compared with that of
// an uninterrupted one.
#include "tests/e2e/kills.h"

#include <cstdio>

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

std::vector<std::string> all_kill_points(const TestbedOptions& options) {
  Testbed testbed(options);
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  return e2e::kill_points_of(e2e::steps_of(testbed), {"before", "amid", "after"});
}

void sweep(const TestbedOptions& options) {
  int number = 0;
  for (const auto& place : all_kill_points(options)) {
    CAPTURE(place);
    Testbed testbed(options);
    testbed.up();
    std::set<std::string> kinds;
    const auto result =
        killed_at_each(testbed, {"upgrade", "--yes", testbed.plan()}, {place}, kinds);
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    check_same_end(testbed, options);
    std::printf("%3d  %s\n", ++number, place.c_str());
    std::fflush(stdout);
  }
}

// Kills at random moments, with other seeds than the regular test.
void at_any_time(const TestbedOptions& options) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    Testbed testbed(options);
    testbed.up();
    const auto result = e2e::killed_at_any_time(testbed, 8, seed);
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    check_same_end(testbed, options);
    std::printf("seed %u\n", seed);
    std::fflush(stdout);
  }
}

}  // namespace

TEST_CASE("brokers") {
  sweep(e2e::quick());
  at_any_time(e2e::quick());
}

TEST_CASE("real servers") {
  auto options = e2e::quick();
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  sweep(options);
  at_any_time(options);
}
