// SPDX-License-Identifier: Apache-2.0
#include "base/wait.h"

#include "base/process.h"
#include "tests/support/fake_clock.h"

#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_SUITE("base: wait") {
  TEST_CASE("a wait polls until its condition holds, and says what it waits for after a second") {
    support::FakeClock clock(support::FakeClock::Waits::jump);
    std::vector<std::string> reported;
    int renewals = 0;
    const base::WaitScope scope({.clock = &clock,
                                 .on_progress = [&](const auto& text) { reported.push_back(text); },
                                 .keep_alive = [&] { ++renewals; }});
    base::Wait wait{.timeout = 1min, .interval = 500ms};
    int polls = 0;
    const auto done = base::wait_until(wait, [&] {
      wait.progress = "poll " + std::to_string(++polls);
      return polls == 5;
    });
    CHECK((done && *done));
    CHECK(reported == std::vector<std::string>{"poll 3", "poll 4"});
    CHECK(renewals == 4);
  }

  TEST_CASE("the last poll is at the timeout") {
    support::FakeClock clock(support::FakeClock::Waits::jump);
    const auto started = clock.now();
    base::nanoseconds last_poll{};
    const auto never = [&] {
      last_poll = clock.now() - started;
      return false;
    };
    const auto done = base::wait_until({"", 10s, 3s}, never, {.clock = &clock});
    CHECK((done && !*done));
    CHECK(last_poll == 10s);
  }

  TEST_CASE("a wait that starts fast doubles its delay up to the interval") {
    support::FakeClock clock(support::FakeClock::Waits::jump);
    const auto started = clock.now();
    std::vector<base::nanoseconds> polls;
    const auto never = [&] {
      polls.push_back(clock.now() - started);
      return false;
    };
    REQUIRE(base::wait_until(
        {.timeout = 3500ms, .interval = 1s, .starts_fast = true}, never, {.clock = &clock}));
    CHECK(polls == std::vector<base::nanoseconds>{0s, 100ms, 300ms, 700ms, 1500ms, 2500ms, 3500ms});
  }

  TEST_CASE("an error of the condition ends the wait") {
    const auto done = base::wait_until({}, [] { return base::Error(base::ErrorCode::io, "gone"); });
    REQUIRE_FALSE(done);
    CHECK(done.error().what == "gone");
  }

  TEST_CASE("cancellation interrupts a wait between polls") {
    support::FakeClock clock;
    std::stop_source stop;
    const std::jthread canceler([&] {
      clock.until_waiting();
      stop.request_stop();
    });
    const auto done =
        base::wait_until({}, [] { return false; }, {.clock = &clock, .stop = stop.get_token()});
    REQUIRE_FALSE(done);
    CHECK(done.error().code == base::ErrorCode::canceled);
  }

  TEST_CASE("a long command reports its progress, keeps the leases and can be canceled") {
    std::stop_source stop;
    int renewals = 0;
    const base::WaitScope scope({.stop = stop.get_token(),
                                 .on_progress =
                                     [&](const std::string& text) {
                                       if (text == "sleeping") stop.request_stop();
                                     },
                                 .keep_alive = [&] { ++renewals; }});
    const auto result = base::run_command({.argv = {"sleep", "60"}, .progress = "sleeping"});
    REQUIRE_FALSE(result);
    CHECK(result.error().code == base::ErrorCode::canceled);
    CHECK(renewals > 0);
  }

  TEST_CASE("after cancellation, only cleanup can run commands, until it is canceled too") {
    std::stop_source stop;
    std::stop_source stop_cleanup;
    const base::WaitScope scope(
        {.stop = stop.get_token(), .stop_cleanup = stop_cleanup.get_token()});
    stop.request_stop();
    {
      const base::CleanupScope cleanup;
      CHECK(base::run_command({{"true"}}));
    }
    CHECK_FALSE(base::run_command({{"true"}}));
    stop_cleanup.request_stop();
    const base::CleanupScope cleanup;
    CHECK_FALSE(base::run_command({{"true"}}));
  }
}
