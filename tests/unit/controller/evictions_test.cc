// SPDX-License-Identifier: Apache-2.0

#include "controller/evictions.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

TEST_SUITE("controller: shared evictions") {
  TEST_CASE("replicas agree on the first and last request of an eviction") {
    struct Row {
      std::string situation;
      std::chrono::minutes own;
      std::chrono::minutes other;
      bool is_own_drain;
      std::chrono::minutes first;
    };

    const std::vector<Row> rows = {{"the other replica was asked first", 5min, 0min, false, 0min},
                                   {"the other replica was asked last", 0min, 5min, false, 0min},
                                   {"the earlier eviction has expired", 0min, 30min, false, 30min},
                                   {"the node has started draining since", 5min, 0min, true, 5min}};
    const auto start = *base::parse_time("2026-01-01T12:00:00Z");
    for (const auto& row : rows) {
      CAPTURE(row.situation);
      controller::Evictions own(10min);
      controller::Evictions other(10min);
      own.request("pod", row.is_own_drain, start + row.own);
      other.request("pod", false, start + row.other);
      own.merge("pod", other.merge("pod", {}));
      const auto last = start + std::max(row.own, row.other);
      const auto merged = own.pending("pod", last);
      REQUIRE(merged);
      CHECK(merged->first == start + row.first);
      CHECK(merged->last == last);
    }
  }

  TEST_CASE("a missing or malformed annotation starts no eviction") {
    controller::Evictions evictions(10min);
    CHECK(evictions.merge("pod", {}).is_null());
    CHECK(evictions.merge("pod", base::Json::object({{"first", "yesterday"}})).is_null());
  }
}
