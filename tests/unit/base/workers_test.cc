// SPDX-License-Identifier: Apache-2.0
#include "base/workers.h"

#include "base/wait.h"

#include <latch>
#include <mutex>
#include <set>
#include <string>

#include <doctest/doctest.h>

TEST_SUITE("base: workers") {
  TEST_CASE("concurrent results keep the order of their items") {
    const auto twice = [](const std::string& text) { return text + text; };
    using Texts = std::vector<std::string>;
    CHECK(base::map_concurrently(Texts{"a", "b", "c"}, 2, twice) == Texts{"aa", "bb", "cc"});
    CHECK(base::map_concurrently(Texts{}, 2, twice).empty());
  }

  TEST_CASE("work runs on as many threads as are allowed, and no more") {
    std::latch all_are_working(3);
    std::mutex mutex;
    std::set<std::thread::id> threads;
    {
      const base::Workers workers(100, 3, [&](std::size_t at) {
        if (at < 3) all_are_working.arrive_and_wait();
        const std::lock_guard lock(mutex);
        threads.insert(std::this_thread::get_id());
      });
    }
    CHECK(threads.size() == 3);
  }

  TEST_CASE("worker threads are canceled together with their caller") {
    std::stop_source stop;
    stop.request_stop();
    const base::WaitScope scope({.stop = stop.get_token()});
    const auto is_canceled = [](int) { return !base::check_canceled(); };
    CHECK(base::map_concurrently(std::vector{1}, 1, is_canceled).front());
  }
}
