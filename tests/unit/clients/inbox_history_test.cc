// SPDX-License-Identifier: Apache-2.0
#include "clients/inbox_history.h"

#include "cluster/flow_tracker.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_jetstream.h"

#include <set>

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using ClientNames = std::set<std::string>;

// A client with one subscription, which gets so many messages in each half second.
struct Subscribing {
  std::string name;
  int rate = 2;
  std::string subject = "_INBOX." + name;
  std::string account = "APP";
  std::string queue = {};
  std::string node = "B";
  std::int64_t messages = 0;
};

// The consumer DUR, led by A, has delivered two messages in each half second to the client "worker".
struct Pulling {
  support::FakeCluster servers{{"A", "B", "D"}};
  support::FakeJetStream jetstream{.streams = {{.consumers = {{.delivered = 5, .ack_floor = 5}}}}};
  support::FakeClock clock;
  cluster::FlowTracker watch;
  clients::InboxHistory history;
  std::vector<Subscribing> subscribers = {{"worker"}};
  ClientNames stalled;  // subscribers
  std::string lang = "go";
  bool delivers = true;
  bool has_pending = true;
  bool is_asked = true;
  bool misses_clients = false;
  std::uint64_t unacknowledged = 0;

  std::vector<support::FakeConsumer>& consumers() { return jetstream.streams.front().consumers; }

  void record_clients() {
    clients::ClientSnapshot snapshot{clock.now(), clock.now(), {}, misses_clients};
    for (auto& one : subscribers) {
      if (!stalled.contains(one.name)) one.messages += one.rate;
      auto& client = snapshot.clients[one.node].emplace_back();
      client.cid = static_cast<std::uint64_t>(&one - subscribers.data());
      client.name = one.name;
      client.account = one.account;
      client.lang = lang;
      client.subscriptions_list_detail = {
          {.subject = one.subject, .qgroup = one.queue, .msgs = one.messages}};
    }
    history.add(snapshot);
  }

  void pass(base::nanoseconds time) {
    for (const auto end = clock.now() + time; clock.now() < end;) {
      clock.advance(500ms);
      for (auto& consumer : consumers()) {
        if (delivers) consumer.delivered += 2;
        consumer.ack_floor = consumer.delivered - unacknowledged;
      }
      jetstream.show(servers, [&](const std::string& node, nats::Jsz& jsz) {
        jsz.server_id = node;
        for (auto& consumer : jsz.account_details[0].stream_detail[0].consumer_detail) {
          consumer.num_waiting = is_asked ? 1 : 0;
          consumer.num_pending = !delivers && has_pending ? 3 : 0;
          if (consumer.name != "NEXT") continue;
          consumer.num_waiting = 1;
          consumer.num_pending = 0;
        }
      });
      watch.observe(servers.snapshot(clock.now()), clock.now());
      record_clients();
    }
  }

  void lose_requests(ClientNames silent = {"worker"}) {
    for (auto& consumer : consumers())
      consumer.leader = "D";
    delivers = is_asked = false;
    stalled = std::move(silent);
  }

  ClientNames identified() const {
    ClientNames names;
    for (const auto& client : history.identify(watch.lost_pulls()))
      names.insert(subscribers.at(client.cid).name);
    return names;
  }
};

}  // namespace

TEST_SUITE("clients: stalled readers") {
  TEST_CASE_FIXTURE(Pulling, "the client of a lost pull request is found within two seconds") {
    subscribers.insert(subscribers.end(),
                       {{"flowing"},
                        {"faster", 6},
                        {"idle", 0},
                        {"other account", 2, "_INBOX.o", "OTHER"},
                        {"queue", 2, "jobs", "APP", "q"}});
    pass(6s);
    SUBCASE("on its first connection") {}
    SUBCASE("although it has just reconnected") {
      subscribers.front().node = "D";
      subscribers.front().messages = 0;
      pass(500ms);
    }
    lose_requests({"worker", "faster", "other account", "queue"});
    pass(1s);
    CHECK(identified().empty());
    CHECK(watch.is_unsettled(clock.now()));
    pass(1s);
    CHECK(identified() == ClientNames{"worker"});
    delivers = is_asked = true;
    pass(500ms);
    CHECK(watch.lost_pulls().empty());
    CHECK_FALSE(watch.is_unsettled(clock.now()));
  }

  TEST_CASE_FIXTURE(Pulling, "clients with equal rates are identified only if all have stalled") {
    subscribers.push_back({"twin"});
    ClientNames expected;
    SUBCASE("the other one only follows the worker") {}
    SUBCASE("each has a consumer") {
      consumers().push_back({.name = "TWIN"});
      expected = {"worker", "twin"};
    }
    pass(6s);
    lose_requests({"worker", "twin"});
    pass(3s);
    CHECK(identified() == expected);
  }

  TEST_CASE_FIXTURE(
      Pulling, "the workers that share a consumer are identified by their combined message count") {
    subscribers = {{"one", 1}, {"two", 1}};
    pass(10s);
    lose_requests({"one", "two"});
    pass(3s);
    CHECK(identified() == ClientNames{"one", "two"});
  }

  TEST_CASE_FIXTURE(Pulling, "a downstream subscriber is not mistaken for the stalled worker") {
    subscribers = {{"downstream", 2, "results"}};
    SUBCASE("the client may be behind a leaf node") {
      misses_clients = true;
      lang.clear();
    }
    SUBCASE("its library would have chosen another subject") {}
    pass(6s);
    lose_requests({"downstream"});
    pass(3s);
    CHECK(watch.lost_pulls().size() == 1);
    CHECK(identified().empty());
  }

  TEST_CASE_FIXTURE(Pulling,
                    "the consumer of a downstream stream is not mistaken for a stalled worker") {
    subscribers = {{"one", 1}, {"two", 1}, {"next stage"}};
    consumers().push_back({.name = "NEXT"});
    pass(10s);
    lose_requests({"one", "two", "next stage"});
    pass(3s);
    CHECK(identified() == ClientNames{"one", "two"});
  }

  TEST_CASE_FIXTURE(
      Pulling,
      "a long job is not a pause, and an earlier idle period only delays stall detection") {
    pass(6s);
    delivers = is_asked = false;
    unacknowledged = 1;
    pass(20s);
    unacknowledged = 0;
    delivers = is_asked = true;
    pass(3s);
    delivers = is_asked = false;
    pass(3s);
    delivers = is_asked = true;
    pass(3s);
    lose_requests();
    pass(4s);
    CHECK(watch.stalled_consumers().empty());
    pass(2s);
    CHECK(watch.stalled_consumers() == std::vector<std::string>{"APP/ORDERS/DUR"});
  }

  TEST_CASE_FIXTURE(Pulling,
                    "a slow or idle consumer is not reported as having lost a pull request") {
    pass(6s);
    SUBCASE("it works on its messages") {
      unacknowledged = 5;
      lose_requests();
    }
    SUBCASE("its leader has not changed") {
      delivers = is_asked = false;
      stalled = {"worker"};
    }
    SUBCASE("it has asked the new leader") {
      lose_requests();
      is_asked = true;
      has_pending = false;
    }
    SUBCASE("no message waits") {
      lose_requests();
      has_pending = false;
    }
    SUBCASE("it has ended before the change") {
      delivers = is_asked = false;
      pass(1s);
      lose_requests();
    }
    pass(25s);
    CHECK(watch.lost_pulls().empty());
    CHECK_FALSE(watch.is_unsettled(clock.now()));
  }
}
