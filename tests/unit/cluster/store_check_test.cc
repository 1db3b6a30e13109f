// SPDX-License-Identifier: Apache-2.0
#include "cluster/store_check.h"

#include "base/base64.h"

#include <algorithm>

#include <doctest/doctest.h>

namespace {

base::Json stored_message(std::uint64_t sequence, const std::string& header = {}) {
  return base::Json::object({{"seq", sequence},
                             {"subject", "a"},
                             {"time", "2026-01-01T12:00:00Z"},
                             {"hdrs", base::to_base64("NATS/1.0\r\n" + header + "\r\n\r\n")}});
}

cluster::SampledMessage sampled(std::uint64_t sequence, const std::string& header = {}) {
  return cluster::SampledMessage::from_json(stored_message(sequence, header));
}

}  // namespace

TEST_SUITE("cluster: store check") {
  TEST_CASE("a sampled message may be gone only if a limit or a header applies to it") {
    struct Row {
      std::string situation;
      nats::StreamSettings settings;
      bool is_explained;
      std::string header = {};  // of message 50, which is gone a minute after it was stored
      cluster::SubjectEnds subject = {};
      std::uint64_t first = 1;
    };

    using std::chrono::seconds;
    const nats::StreamSettings ttl{.allow_msg_ttl = true};
    const nats::StreamSettings rollups{.allow_rollup_hdrs = true};
    const nats::StreamSettings history{.max_msgs_per_subject = 5};
    const auto rollup = sampled(105, "Nats-Rollup: sub");
    const std::vector<Row> rows = {
        {"it is too old", {.max_age = seconds(60)}, true},
        {"it is too young, at the front", {.max_age = seconds(70)}, false, "", {}, 60},
        {"it has no TTL", ttl, false},
        {"its TTL has ended", ttl, true, "Nats-TTL: 1m"},
        {"its TTL is a number", ttl, true, "Nats-TTL: 60"},
        {"its TTL has not ended", ttl, false, "Nats-TTL: 61"},
        {"it never expires", ttl, false, "Nats-TTL: never"},
        {"it is a schedule", {.allow_msg_schedules = true}, true, "Nats-Schedule: @at x"},
        {"a full stream has evicted it", {.max_msgs = 50}, true, "", {}, 60},
        {"a full stream has older ones", {.max_msgs = 50}, false},
        {"a rollup has replaced it", rollups, true, "", {rollup, sampled(110)}},
        {"no rollup has arrived", rollups, false, "", {sampled(105), sampled(110)}},
        {"a rollup has replaced the stream", rollups, true, "", {}, 105},
        {"its key has a new value", history, true, "", {sampled(70), sampled(110)}},
        {"its key has no new value", history, false, "", {sampled(70), sampled(90)}},
        {"its key has older values", history, false, "", {sampled(20), sampled(110)}},
        {"its key is gone", history, false}};
    const cluster::StreamSample sample{.state = {.messages = 100, .first_seq = 1, .last_seq = 100}};
    for (const auto& row : rows) {
      CAPTURE(row.situation);
      const auto message = sampled(50, row.header);
      const nats::StreamDetail now{
          .config = row.settings,
          .state = {.messages = 5, .first_seq = row.first, .last_seq = 110}};
      CHECK(may_have_been_removed(message, sample, now, row.subject, message.time + seconds(60)) ==
            row.is_explained);
    }
  }

  TEST_CASE("a sample spans a small stream, and only the front of a large one") {
    nats::StreamState state{
        .messages = 100'000, .bytes = 10'000'000, .first_seq = 11, .last_seq = 100'010};
    const auto all = cluster::choose_sample(state);
    CHECK(all.size() < 80);
    CHECK(all.at(1) == 12);
    CHECK(all.back() == 100'010);
    CHECK(std::ranges::adjacent_find(all, [](auto a, auto b) { return b - a > 1600; }) ==
          all.end());
    state.bytes = 100 * cluster::kMaxSampledBytes;
    CHECK(cluster::choose_sample(state).back() < 1011);
  }

  TEST_CASE("a sample includes a message that the server cannot read, if a later one exists") {
    const auto messages = cluster::parse_sample(
        {1, 2, 40, 80, 90, 100},
        {stored_message(5), stored_message(5), {}, stored_message(80), {}, stored_message(101)},
        100);
    REQUIRE(messages.size() == 3);
    CHECK(messages[1].sequence == 40);
    CHECK(messages[1].subject.empty());
  }
}
