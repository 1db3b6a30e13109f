// SPDX-License-Identifier: Apache-2.0

#include "cluster/data_loss.h"

#include "cluster/removal_log.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

// An R1 stream with 100 messages of 100 bytes. Its consumer has received 10 and acked 5.
nats::StreamDetail single_stream(const std::string& retention) {
  const support::FakeJetStream jetstream{
      .streams = {{.copies = {"A"}, .replicas = 1, .retention = retention, .consumers = {{}}}}};
  auto stream = jetstream.reported_by("A").account_details.at(0).stream_detail.at(0);
  stream.state.bytes = 10'000;
  return stream;
}

cluster::Snapshot snapshot_with(const nats::StreamDetail& stream) {
  const auto sample = std::make_shared<cluster::JetStreamSample>();
  sample->jsz.now = *base::parse_time("2026-01-01T11:00:00Z");
  sample->jsz.account_details = {{.name = "APP", .stream_detail = {stream}}};
  cluster::Snapshot snapshot;
  snapshot.nodes["A"].jetstream = sample;
  return snapshot;
}

}  // namespace

TEST_SUITE("cluster: data loss") {
  TEST_CASE("a stream's settings explain only the removals that they can cause") {
    struct Row {
      std::string situation;
      nats::StreamSettings settings;
      std::uint64_t published;
      std::uint64_t unexplained;  // of the 30 oldest messages, which are gone
    };

    const auto origin = base::Json::object({{"name", "ORIGIN"}});
    const std::vector<Row> rows = {
        {"no limits", {}, 1, 30},
        {"max_msgs is reached", {.max_msgs = 71}, 1, 0},
        {"max_msgs is not reached", {.max_msgs = 102}, 1, 30},
        {"max_msgs has evicted one", {.max_msgs = 100}, 1, 29},
        {"a full stream rejects new messages", {.max_msgs = 100, .discard = "new"}, 1, 30},
        {"max_bytes was lowered", {.max_bytes = 7000}, 0, 0},
        {"max_bytes is far away", {.max_bytes = 1'000'000}, 1, 30},
        {"messages have a TTL", {.allow_msg_ttl = true}, 0, 0},
        {"a mirror skips a gap", {.mirror = origin}, 1, 0},
        {"a mirror is idle", {.mirror = origin}, 0, 30},
        {"a new value replaces one", {.max_msgs_per_subject = 5}, 1, 29},
        {"a rollup replaces a history",
         {.max_msgs_per_subject = 5, .allow_rollup_hdrs = true},
         1,
         25},
        {"a rollup replaces any number", {.allow_rollup_hdrs = true}, 1, 0}};
    for (const auto& row : rows) {
      CAPTURE(row.situation);
      auto stream = single_stream("limits");
      const auto before = cluster::make_jetstream_baseline(snapshot_with(stream));
      stream.config = row.settings;
      stream.config.retention = "limits";
      stream.state = {.messages = 70 + row.published,
                      .bytes = 7000,
                      .first_seq = 31,
                      .last_seq = 100 + row.published};
      const auto now = snapshot_with(stream);
      CHECK(cluster::count_unexplained_removals(before.streams.begin()->second,
                                                cluster::raft_groups(now).begin()->second,
                                                cluster::Explanations::any) == row.unexplained);
    }
  }

  TEST_CASE("limits on age, size and count explain nothing behind the first message") {
    for (const auto& settings : std::vector<nats::StreamSettings>{
             {.max_age = std::chrono::seconds(1)}, {.max_bytes = 7000}, {.max_msgs = 71}}) {
      auto stream = single_stream("limits");
      const auto before = cluster::make_jetstream_baseline(snapshot_with(stream));
      stream.config = settings;
      stream.config.retention = "limits";
      stream.state = {.messages = 71, .bytes = 7000, .first_seq = 6, .last_seq = 101};
      const auto now = snapshot_with(stream);
      CHECK(cluster::count_unexplained_removals(before.streams.begin()->second,
                                                cluster::raft_groups(now).begin()->second,
                                                cluster::Explanations::any) == 25);
    }
  }

  TEST_CASE("removals that counters cannot confirm count as compared only after a check") {
    auto stream = single_stream("limits");
    stream.config.allow_msg_ttl = true;
    const auto first = cluster::make_jetstream_baseline(snapshot_with(stream));
    const auto log = std::make_shared<cluster::RemovalLog>();
    const auto is_compared = [&] {
      auto now = snapshot_with(stream);
      now.removals = log;
      return cluster::are_removals_compared(now, first, cluster::raft_groups(now).begin()->second);
    };
    CHECK(is_compared());
    stream.state.messages = 70;
    CHECK_FALSE(is_compared());
    log->stores.add("APP/ORDERS", {.is_compared = true});
    CHECK(is_compared());
    log->stores.add("APP/ORDERS", {.is_compared = false});
    log->stores.add("APP/ORDERS", {.is_compared = true});  // which does not cover the last restart
    CHECK_FALSE(is_compared());
  }

  TEST_CASE("deliveries limit the removals of a work queue only if all its consumers are known") {
    struct Row {
      std::string situation;
      void (*change)(nats::StreamDetail&);
      std::uint64_t doubtful;  // of 30 removed messages, after 5 deliveries
    };

    const std::vector<Row> rows = {
        {"the consumer is unchanged", [](auto&) {}, 25},
        {"it has no leader", [](auto& s) { s.consumer_detail[0].cluster->leader.clear(); }, 0},
        {"it was recreated",
         [](auto& s) { s.consumer_detail[0].created = "2026-01-01T12:00:00Z"; },
         0},
        {"another one has replaced it", [](auto& s) { s.consumer_detail[0].name = "NEXT"; }, 0},
        {"the stream has interest retention", [](auto& s) { s.config.retention = "interest"; }, 0}};
    for (const auto& row : rows) {
      CAPTURE(row.situation);
      auto stream = single_stream("workqueue");
      stream.consumer_detail[0].config.filter_subject = "due";
      const auto first = cluster::make_jetstream_baseline(snapshot_with(stream));
      stream.consumer_detail[0].delivered.stream_seq = 100;
      stream.state.messages = 70;
      row.change(stream);
      CHECK(cluster::make_later_baseline(snapshot_with(stream), first)
                .streams.begin()
                ->second.removed == row.doubtful);
    }
  }
}
