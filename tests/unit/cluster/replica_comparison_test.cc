// SPDX-License-Identifier: Apache-2.0

#include "cluster/replica_comparison.h"

#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

// Compares the replica of APP/ORDERS on D with those on A and B, outside a run.
struct ComparedStream {
  using enum cluster::Verdict;

  struct Range {
    std::uint64_t first;
    std::uint64_t last;
    std::uint64_t messages;
  };

  support::FakeCluster servers{{"A", "B", "D"}};
  support::FakeJetStream jetstream;
  support::FakeStream& orders = jetstream.streams.front();
  std::function<void(const std::string& node, nats::ConsumerDetail&)> configure = [](const auto&,
                                                                                     auto&) {};

  cluster::Verdict poll(Range on_others, Range on_d) {
    jetstream.show(servers, [&](const std::string& node, nats::Jsz& jsz) {
      const auto range = node == "D" ? on_d : on_others;
      auto& stream = jsz.account_details.at(0).stream_detail.at(0);
      stream.state = {.messages = range.messages, .first_seq = range.first, .last_seq = range.last};
      for (auto& consumer : stream.consumer_detail)
        configure(node, consumer);
    });
    const auto now = servers.snapshot({});
    const auto groups = cluster::raft_groups(now);
    return cluster::compare_replicas(now, groups, groups.begin()->second).replicas.at("D");
  }

  cluster::Verdict poll_idle(Range on_others, Range on_d) {
    poll(on_others, on_d);
    return poll(on_others, on_d);
  }
};

}  // namespace

TEST_SUITE("cluster: replica comparison") {
  TEST_CASE_FIXTURE(ComparedStream,
                    "a busy replica is equal only if it is known to have every message") {
    struct Row {
      std::string situation;
      Range others_before, d_before, others_now, d_now;
      cluster::Verdict verdict;
    };

    const std::vector<Row> rows = {
        {"catching up", {1, 60, 60}, {1, 30, 30}, {1, 70, 70}, {1, 50, 50}, unknown},
        {"the same gaps", {1, 60, 50}, {1, 60, 50}, {1, 70, 60}, {1, 70, 60}, equal},
        {"the others are purged", {1, 60, 50}, {1, 60, 50}, {0, 60, 0}, {1, 60, 50}, equal},
        {"a busy bucket", {1, 60, 5}, {1, 61, 5}, {1, 70, 5}, {1, 71, 5}, equal},
        {"a growing bucket", {1, 60, 5}, {1, 61, 5}, {1, 70, 6}, {1, 71, 6}, unknown}};
    for (const auto& row : rows) {
      CAPTURE(row.situation);
      poll(row.others_before, row.d_before);
      CHECK(poll(row.others_now, row.d_now) == row.verdict);
    }
  }

  TEST_CASE_FIXTURE(ComparedStream, "a replica that expires first must have all later messages") {
    orders.settings.max_age = std::chrono::seconds(1);
    CHECK(poll_idle({1, 100, 100}, {3, 100, 98}) != different);
    CHECK(poll_idle({1, 100, 100}, {3, 100, 68}) == different);
  }

  TEST_CASE_FIXTURE(ComparedStream, "idle queues differ if they hold different unacked messages") {
    orders.consumers = {{.delivered = 100, .ack_floor = 0}};
    for (const std::string retention : {"workqueue", "interest"}) {
      CAPTURE(retention);
      orders.retention = retention;
      CHECK(poll_idle({1, 100, 50}, {1, 100, 50}) == equal);
      CHECK(poll_idle({1, 100, 50}, {11, 100, 50}) == different);
    }
  }

  TEST_CASE_FIXTURE(ComparedStream,
                    "a replica must hold what all consumer leaders are waiting for") {
    orders.retention = "workqueue";
    orders.consumers = {{.name = "X", .leader = "A", .delivered = 90},
                        {.name = "Y", .leader = "B"}};
    configure = [](const auto& node, auto& consumer) {
      consumer.config.filter_subject = consumer.name;
      consumer.num_pending = node == consumer.cluster->leader ? 10 : 0;
    };
    CHECK(poll_idle({1, 100, 100}, {81, 100, 20}) != different);
    CHECK(poll_idle({1, 100, 100}, {82, 100, 19}) == different);
  }

  TEST_CASE_FIXTURE(ComparedStream,
                    "only a queue may keep messages that have reached max_deliver") {
    orders.consumers = {{.delivered = 100, .ack_floor = 100}};
    configure = [](const auto&, auto& consumer) { consumer.config.max_deliver = 3; };
    const auto may_keep = [&](const std::string& retention) {
      orders.retention = retention;
      poll({1, 100, 5}, {1, 100, 5});
      const auto now = servers.snapshot({});
      const auto groups = cluster::raft_groups(now);
      return cluster::may_keep_removed_messages(groups, groups.begin()->second, {});
    };
    CHECK(may_keep("workqueue"));
    CHECK_FALSE(may_keep("limits"));
  }

  TEST_CASE_FIXTURE(ComparedStream, "an R1 stream and its consumer have nothing to compare") {
    orders = {.copies = {"A"}, .replicas = 1, .consumers = {{}}};
    jetstream.show(servers);
    auto now = servers.snapshot({});
    now.nodes["A"].jetstream_before.reset();
    const auto groups = cluster::raft_groups(now);
    for (const auto& entry : groups)
      CHECK(cluster::compare_replicas(now, groups, entry.second).verdict() == equal);
  }
}
