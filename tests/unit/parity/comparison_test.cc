// SPDX-License-Identifier: Apache-2.0
#include "parity/comparison.h"

#include <doctest/doctest.h>

namespace {

using parity::Comparison;
using parity::Results;
using enum Comparison::Verdict;

const Results kComplete = {{"acks", {"1", "2"}}, {"messages", {"#1", "#2", "#3"}}};
const Results kWithGap = {{"acks", {"1", "2"}}, {"messages", {"#1", "#3"}, "timed out"}};
const Results kReordered = {{"acks", {"1", "2"}}, {"messages", {"#2", "#1", "#3"}}};

}  // namespace

TEST_SUITE("parity: comparison") {
  TEST_CASE("equal results need no second run") {
    CHECK(Comparison().add(kComplete, kComplete) == same);
  }

  TEST_CASE("a difference counts after three runs, and names both results") {
    Comparison comparison;
    CHECK(comparison.add(kComplete, kWithGap) == open);
    CHECK(comparison.add(kComplete, kWithGap) == open);
    REQUIRE(comparison.add(kComplete, kWithGap) == different);
    const auto difference = comparison.difference();
    CHECK(difference.step == "messages");
    CHECK(difference.running == "#2 as result 2 of 3");
    CHECK(difference.target == "#3 as result 2 of 2 (timed out)");
  }

  TEST_CASE("a difference counts even if the target fails in several ways, and sometimes works") {
    Comparison comparison;
    CHECK(comparison.add(kComplete, kWithGap) == open);
    CHECK(comparison.add(kComplete, kComplete) == open);
    CHECK(comparison.add(kComplete, kReordered) == open);
    CHECK(comparison.add(kComplete, kWithGap) == different);
  }

  TEST_CASE("a timeout that does not recur is no difference") {
    Comparison comparison;
    CHECK(comparison.add(kComplete, kWithGap) == open);
    CHECK(comparison.add(kComplete, kComplete) == open);
    CHECK(comparison.add(kComplete, kComplete) == same);
  }

  TEST_CASE("a result that the running version gives too is no difference") {
    Comparison comparison;
    CHECK(comparison.add(kComplete, kReordered) == open);
    CHECK(comparison.add(kReordered, kComplete) == same);
  }

  TEST_CASE("timeouts on both versions prove nothing") {
    Comparison comparison;
    for (int run = 0; run < 4; ++run)
      CHECK(comparison.add(kWithGap, kWithGap) == open);
    CHECK(comparison.add(kComplete, kWithGap) == unstable);
  }

  TEST_CASE("a feature that the running version rejects is skipped") {
    CHECK(Comparison().add({{"creation", {}, "rejected with error 10052"}}, kComplete) ==
          unsupported);
  }

  TEST_CASE("an intended change hides only its own step") {
    CHECK(Comparison({"messages"}).add(kComplete, kReordered) == same);
    CHECK(Comparison({"acks"}).add(kComplete, kReordered) == open);
  }
}
