// SPDX-License-Identifier: Apache-2.0
#include "base/clock.h"

#include <thread>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_SUITE("base: clock") {
  TEST_CASE("a wait lasts for the requested duration") {
    base::Clock* const clock = &base::current_clock();
    const auto before = clock->now();
    CHECK(clock->wait(5ms, {}));
    CHECK(clock->now() - before >= 5ms);
  }

  TEST_CASE("a stop request ends a wait immediately, even if it was made before the wait") {
    base::Clock* const clock = &base::current_clock();
    std::stop_source stop;
    const auto before = clock->now();
    const std::jthread stopper([&] { stop.request_stop(); });
    CHECK_FALSE(clock->wait(1h, stop.get_token()));
    CHECK_FALSE(clock->wait(1h, stop.get_token()));
    CHECK(clock->now() - before < 1min);
  }
}
