// SPDX-License-Identifier: Apache-2.0
#include "cluster/work_meter.h"

#include "tests/support/fake_clock.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using cluster::Backlog;

namespace {

// The pull consumer DUR of ORDERS, and the stream COPY, which sources ORDERS. Each second is one sample.
struct MeteredWork {
  support::FakeCluster servers{{"A", "B", "D"}};
  support::FakeJetStream jetstream{
      .streams = {{.consumers = {{}}}, {.name = "COPY", .sources = {{.name = "ORDERS"}}}}};
  support::FakeClock clock;
  nats::ConsumerDetail consumer{.config = {.durable_name = "DUR", .ack_policy = "explicit"},
                                .num_waiting = 1};
  bool has_messages = false;  // beyond those that the consumer reports
  cluster::WorkMeter of_consumer;
  cluster::WorkMeter of_copy;

  const cluster::Progress& progress() const { return of_consumer.work().progress; }

  void pass(int seconds, const std::function<void()>& change = [] {}) {
    for (int i = 0; i < seconds; ++i) {
      clock.advance(1s);
      change();
      jetstream.show(servers, [&](const std::string&, nats::Jsz& jsz) {
        for (auto& stream : jsz.account_details[0].stream_detail) {
          if (stream.name == "ORDERS" && !has_messages) stream.state.messages = 0;
          for (auto& detail : stream.consumer_detail) {
            consumer.name = detail.name;
            consumer.cluster = detail.cluster;
            detail = consumer;
          }
        }
      });
      const auto now = servers.snapshot(clock.now());
      const auto groups = cluster::raft_groups(now);
      of_consumer.update(groups.at("APP/ORDERS/DUR"), groups);
      of_copy.update(groups.at("APP/COPY"), groups);
    }
  }

  void deliver(int seconds) {
    pass(seconds, [&] {
      consumer.delivered.stream_seq = ++consumer.delivered.consumer_seq;
      ++consumer.num_ack_pending;
    });
  }

  void deliver_and_ack(int seconds) {
    pass(seconds, [&] {
      consumer.delivered.stream_seq = ++consumer.delivered.consumer_seq;
      consumer.ack_floor = consumer.delivered;
      consumer.num_ack_pending = 0;
    });
  }
};

}  // namespace

TEST_SUITE("cluster: work meter") {
  TEST_CASE_FIXTURE(MeteredWork, "deliveries without acks are stuck, also with redeliveries") {
    deliver_and_ack(3);
    deliver(3);
    CHECK_FALSE(progress().is_stuck());
    pass(2, [&] { ++consumer.delivered.consumer_seq; });
    CHECK(progress().is_stuck());
    CHECK(progress().backlog() == Backlog::unacked);
    deliver_and_ack(1);
    CHECK_FALSE(progress().is_stuck());
  }

  TEST_CASE_FIXTURE(MeteredWork, "one message that holds the ack floor back is no backlog") {
    deliver_and_ack(3);
    deliver(1);
    pass(10);
    CHECK(progress().backlog() == Backlog::none);
    const auto since = clock.now();
    pass(1, [&] { consumer.delivered.stream_seq = ++consumer.delivered.consumer_seq; });
    CHECK(progress().has_moved_since(since));
  }

  TEST_CASE_FIXTURE(MeteredWork, "a backlog is stuck sooner if a client waits for it") {
    deliver_and_ack(3);
    consumer.num_pending = 5;
    consumer.num_waiting = 0;
    pass(31);
    CHECK_FALSE(progress().is_stuck());
    SUBCASE("a request arrives") {
      consumer.num_waiting = 1;
      pass(1);
      CHECK(progress().backlog() == Backlog::undelivered);
    }
    SUBCASE("the client's heartbeats have not helped") {
      pass(5);
    }
    CHECK(progress().is_stuck());
  }

  TEST_CASE_FIXTURE(MeteredWork, "a backlog that has an innocent cause is not stuck") {
    SUBCASE("it has never moved") {}
    SUBCASE("the consumer is paused") {
      deliver_and_ack(3);
      consumer.paused = true;
    }
    SUBCASE("an ephemeral consumer was abandoned") {
      deliver_and_ack(3);
      consumer.config.durable_name.clear();
      consumer.num_waiting = 0;
    }
    SUBCASE("a job of unknown length has ended") {
      consumer.num_pending = 5;
      pass(2);
      deliver_and_ack(1);
    }
    SUBCASE("its jobs take 25 s") {
      deliver_and_ack(2);
      consumer.num_pending = 5;
      pass(25);
      deliver_and_ack(1);
    }
    consumer.num_pending = 5;
    pass(40);
    CHECK_FALSE(progress().is_stuck());
  }

  TEST_CASE_FIXTURE(MeteredWork, "the stream shows a backlog that an unfiltered consumer denies") {
    SUBCASE("it reads everything") {}
    SUBCASE("it filters") {
      consumer.config.filter_subject = "orders.eu";
    }
    deliver_and_ack(3);
    has_messages = true;
    pass(5);
    CHECK(progress().is_stuck() == consumer.config.filter_subject.empty());
  }

  TEST_CASE_FIXTURE(MeteredWork, "a new leader gets no credit for its first report") {
    deliver_and_ack(3);
    jetstream.streams[0].leader = "D";
    deliver_and_ack(1);
    CHECK(progress().moved_on() == "A");
    deliver_and_ack(1);
    CHECK(progress().moved_on() == "D");
  }

  TEST_CASE_FIXTURE(MeteredWork, "a source is stuck if its origin grows, unless it filters") {
    auto& orders = jetstream.streams[0];
    auto& copy = jetstream.streams[1];
    bool filters = false;
    SUBCASE("it copies everything") {}
    SUBCASE("it filters") {
      filters = true;
    }
    copy.sources[0].filter_subject = filters ? "orders.eu" : "";
    pass(3, [&] { copy.last = ++orders.last; });
    pass(40);
    CHECK_FALSE(of_copy.work().progress.is_stuck());
    pass(40, [&] { ++orders.last; });
    CHECK(of_copy.work().progress.is_stuck() == !filters);
  }
}
