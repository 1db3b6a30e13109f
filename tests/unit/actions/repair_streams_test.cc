// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replica_readings.h"

#include <doctest/doctest.h>

namespace {

using Deleted = std::vector<std::uint64_t>;

// The candidate is A. All replicas have the sequences 1 to 100, apart from the deleted ones.
actions::StreamReadings readings_of(const Deleted& a, const Deleted& b, const Deleted& d) {
  const actions::ReplicaReading candidate{.node = "A", .last = 100, .deleted = a};
  return {.config = {.num_replicas = 3},
          .candidate_before = candidate,
          .others = {{.node = "B", .last = 100, .deleted = b},
                     {.node = "D", .last = 100, .deleted = d}},
          .candidate_after = candidate};
}

std::string objection_to(const actions::StreamReadings& readings) {
  const auto checked = actions::check_candidate(readings);
  return checked ? "" : checked.error().what;
}

}  // namespace

TEST_SUITE("actions: the good replica") {
  TEST_CASE("a replica can be the repair source if it has exactly the messages of the majority") {
    CHECK(objection_to(readings_of({7}, {7}, {7, 20, 21})) == "");
    CHECK(objection_to(readings_of({}, {5, 6}, {20, 21})) == "");
  }

  TEST_CASE("a replica cannot be the repair source if it has messages that no other has") {
    CHECK(objection_to(readings_of({}, {7, 20, 21}, {7, 20, 21})) ==
          "A has 3 messages (sequence 7, 20 to 21) that B and D are missing");
  }

  TEST_CASE("a replica is not discarded if it has a message that the repair source is missing") {
    CHECK(objection_to(readings_of({7}, {7}, {20, 21})) ==
          "D has 1 message (sequence 7) that A is missing");
  }

  TEST_CASE("messages added or removed between reads do not count as a difference") {
    auto readings = readings_of({}, {7}, {7, 8});
    readings.others[0].last = 110;
    readings.others[1].first = 3;
    readings.others[1].last = 120;
    readings.candidate_after = {.node = "A", .first = 5, .last = 130, .deleted = {7, 8, 105}};
    CHECK(objection_to(readings) == "");
    CHECK(actions::check_equal(readings));
  }

  TEST_CASE("acked messages of a queue do not count as a difference") {
    auto readings = readings_of({1, 2, 3}, {1, 2, 3}, {});
    CHECK(objection_to(readings) != "");
    readings.acknowledged = 3;
    CHECK(objection_to(readings) == "");
  }

  TEST_CASE("a replica that stored a rejected message is neither the repair source nor discarded") {
    const auto time = base::WallTime() + std::chrono::hours(1);
    auto readings = readings_of({}, {}, {});
    readings.candidate_before.anchor_time = readings.candidate_after.anchor_time = time;
    readings.others[0].anchor_time = readings.others[1].anchor_time = time;
    CHECK(objection_to(readings) == "");
    readings.others[1].anchor_time = time - std::chrono::seconds(1);
    CHECK(objection_to(readings).starts_with("D has stored more messages than A"));
    readings.others[0].anchor_time = readings.others[1].anchor_time =
        time + std::chrono::seconds(1);
    CHECK(objection_to(readings).starts_with("A has stored more messages"));
  }

  TEST_CASE("replicas that were not read do not count for the majority") {
    auto readings = readings_of({}, {}, {});
    readings.others.pop_back();
    CHECK(objection_to(readings) == "");
    readings.others.pop_back();
    CHECK(objection_to(readings) != "");
  }

  TEST_CASE("after a repair, all replicas must be equal, not just a majority") {
    CHECK(actions::check_equal(readings_of({7}, {7}, {7})));
    CHECK_FALSE(actions::check_equal(readings_of({7}, {7}, {7, 8})));
  }
}
