// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/read_schedule.h"

#include <algorithm>
#include <map>
#include <random>

#include <doctest/doctest.h>

namespace {

using actions::ReadSchedule;
using MessageSizes = std::map<std::uint64_t, std::size_t>;  // by sequence

constexpr std::size_t kMebibyte = std::size_t{1} << 20U;

struct ReadingCost {
  std::size_t batches = 0;
  std::size_t requests = 0;
  std::size_t largest_batch = 0;  // in bytes
};

// Also checks that the schedule yields each message in the range exactly once.
ReadingCost read_by_schedule(const MessageSizes& stream, std::uint64_t first, std::uint64_t last) {
  ReadingCost cost;
  std::vector<std::uint64_t> read;
  ReadSchedule schedule(first, last);
  for (auto batch = schedule.next_batch(1024); !batch.empty(); batch = schedule.next_batch(1024)) {
    std::vector<ReadSchedule::Response> responses;
    std::size_t bytes = 0;
    for (const auto sequence : batch) {
      const auto at = stream.lower_bound(sequence);
      responses.push_back(at == stream.end() ? ReadSchedule::Response()
                                             : ReadSchedule::Response{at->first, at->second});
      bytes += responses.back().bytes;
    }
    for (const auto index : schedule.advance(responses))
      read.push_back(responses[index].sequence);
    cost = {cost.batches + 1, cost.requests + batch.size(), std::max(cost.largest_batch, bytes)};
  }

  std::vector<std::uint64_t> expected;
  for (const auto& [sequence, size] : stream) {
    if (sequence >= first && sequence <= last) expected.push_back(sequence);
  }
  std::ranges::sort(read);
  CHECK((read == expected));
  return cost;
}

void append_messages(MessageSizes& stream, int count, std::uint64_t distance, std::size_t size) {
  for (int i = 0; i < count; ++i)
    stream.emplace((stream.empty() ? 0 : stream.rbegin()->first) + distance, size);
}

}  // namespace

TEST_SUITE("actions: read schedule") {
  TEST_CASE("every message in the range is read once, whatever the gaps") {
    std::mt19937_64 random(7);  // NOLINT(cert-msc32-c,cert-msc51-cpp): repeatable
    for (int trial = 0; trial < 100; ++trial) {
      MessageSizes stream;
      for (auto parts = random() % 6; parts > 0; --parts)
        append_messages(stream,
                        static_cast<int>(random() % 400),
                        1 + random() % (std::uint64_t{1} << (random() % 40)),
                        random() % kMebibyte);
      const auto end = stream.empty() ? 10 : stream.rbegin()->first + 10;
      read_by_schedule(stream, 1, end);
      read_by_schedule(stream, random() % end, random() % end);
      read_by_schedule(stream, 1, UINT64_MAX);
    }
  }

  TEST_CASE("a stream takes few round trips, and gaps take few additional requests") {
    MessageSizes stream;
    SUBCASE("no gaps") {
      append_messages(stream, 50'000, 1, 200);
    }
    SUBCASE("a bucket with old keys and recent ones") {
      append_messages(stream, 25'000, 5000, 200);
      append_messages(stream, 25'000, 1, 200);
    }
    const auto cost = read_by_schedule(stream, 1, stream.rbegin()->first);
    CHECK(cost.batches < 200);
    CHECK(cost.requests < 56'000);
  }

  TEST_CASE("an empty stream takes one request") {
    CHECK(read_by_schedule({}, 1, 1'000'000).requests == 1);
  }

  TEST_CASE("large messages after many small ones do not flood the server") {
    MessageSizes stream;
    append_messages(stream, 20'000, 1, 100);
    append_messages(stream, 3000, 1, kMebibyte);
    CHECK(read_by_schedule(stream, 1, 23'000).largest_batch < 40 * kMebibyte);
  }
}
