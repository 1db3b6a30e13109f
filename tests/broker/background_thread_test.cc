// SPDX-License-Identifier: Apache-2.0
#include "broker/dispatch/background_thread.h"

#include <latch>
#include <string>

#include <doctest/doctest.h>

TEST_SUITE("broker: background threads") {
  TEST_CASE("background work is scheduled round-robin by origin") {
    broker::BackgroundThread work(1);
    std::latch may_begin(1);
    std::latch done(6);
    std::string order;  // used by the background thread only, then read after `done`
    work.submit([&] { may_begin.wait(); });
    const auto note = [&](char letter) {
      return [&, letter] {
        order += letter;
        done.count_down();
      };
    };
    for (const char letter : {'a', 'b', 'c', 'd'})
      work.submit(note(letter), "10.0.0.1");
    work.submit(note('x'), "10.0.0.2");
    work.submit(note('y'), "10.0.0.2");
    may_begin.count_down();
    done.wait();
    CHECK(order == "axbycd");
  }

  TEST_CASE("background work runs on all threads concurrently") {
    broker::BackgroundThread work(3);
    std::latch together(3);
    std::latch done(3);
    for (int i = 0; i < 3; ++i) {
      work.submit([&] {
        together.arrive_and_wait();
        done.count_down();
      });
    }
    done.wait();
  }
}
