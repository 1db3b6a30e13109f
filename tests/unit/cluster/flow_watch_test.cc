// SPDX-License-Identifier: Apache-2.0
#include "cluster/flow_tracker.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using Cause = cluster::Stall::Cause;

namespace {

// The stream ORDERS and its consumer DUR, both led by A, which have flowed for five seconds.
struct Flowing {
  support::FakeCluster servers{{"A", "B", "D"}};
  support::FakeJetStream jetstream{.streams = {{.consumers = {{.delivered = 5, .ack_floor = 5}}}}};
  support::FakeClock clock;
  cluster::FlowTracker watch;
  std::function<void(nats::ConsumerDetail&)> adjust = [](auto& one) {
    one.num_waiting = one.num_pending = 1;
  };
  std::vector<std::string> news;
  std::string lost_by_meta_leader;
  bool publishes = true;
  bool delivers = true;
  bool is_kept_only_by_a = false;

  Flowing() { pass(5); }

  support::FakeStream& stream() { return jetstream.streams.front(); }

  support::FakeConsumer& consumer() { return stream().consumers.front(); }

  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      clock.advance(1s);
      jetstream.now += 1s;
      if (publishes) stream().messages = ++stream().last;
      if (delivers) consumer().ack_floor = ++consumer().delivered;
      jetstream.show(servers, [&](const std::string& node, nats::Jsz& jsz) {
        if (node == jetstream.meta_leader && !lost_by_meta_leader.empty())
          support::meta_peer(jsz, lost_by_meta_leader).active = 15s;
        for (auto& detail : jsz.account_details[0].stream_detail) {
          if (is_kept_only_by_a && node != "A")
            detail.state = {.first_seq = stream().last + 1, .last_seq = stream().last};
          for (auto& one : detail.consumer_detail)
            adjust(one);
        }
      });
      watch.observe(servers.snapshot(clock.now()), clock.now());
      std::ranges::copy(watch.take_news(), std::back_inserter(news));
    }
  }

  void step(const std::string& id) {
    watch.begin_step(id);
    watch.end_step(clock.now());
  }
};

}  // namespace

TEST_SUITE("cluster: flow tracker") {
  TEST_CASE_FIXTURE(Flowing, "a restart is an outage only if a stream depends on the server") {
    const auto restart_a = [&] {
      servers.change("A", [](auto& server) { server.healthy = false; });
      pass(3);
      servers.change("A", [](auto& server) {
        server.restart("2.10.29");
        server.healthy = true;
      });
      pass(1);
    };
    restart_a();
    CHECK(watch.outages().longest == 0s);

    stream().replicas = 1;
    stream().copies = {"A"};
    pass(2);
    restart_a();
    CHECK(watch.outages().longest == 4s);
    CHECK(watch.outages().unobserved == 0s);

    servers.change("A", [](auto& server) { server.up = false; });
    pass(9);
    CHECK(watch.outages().longest == 9s);  // it has not ended
  }

  TEST_CASE_FIXTURE(Flowing,
                    "lame duck mode is no outage if the server keeps serving its streams") {
    stream().replicas = 1;
    stream().copies = {"A"};
    servers.change("A", [](auto& server) { server.version = "2.15.4"; });
    pass(2);
    servers.change("A", [](auto& server) { server.healthy = false; });
    pass(10);
    CHECK(watch.outages().longest == 0s);
    servers.change("A", [](auto& server) { server.restart("2.15.4"); });
    pass(2);
    servers.change("A", [](auto& server) { server.healthy = true; });
    pass(1);
    CHECK(watch.outages().longest == 3s);
  }

  TEST_CASE_FIXTURE(Flowing, "the time in which no server responds is unknown, and no outage") {
    stream().replicas = 1;
    stream().copies = {"A"};
    pass(2);
    const auto set_hanging = [&](bool hangs) {
      for (const auto* node : {"A", "B", "D"})
        servers.change(node, [&](auto& server) { server.hangs = hangs; });
    };
    set_hanging(true);
    pass(39);
    CHECK(watch.outages().unobserved == 39s);
    set_hanging(false);
    servers.change("A", [](auto& server) { server.restart("2.10.29"); });
    pass(1);
    CHECK(watch.outages().unobserved == 40s);
    CHECK(watch.outages().longest == 0s);
  }

  TEST_CASE_FIXTURE(Flowing, "an outage excludes the time in which natsctl was blind or asleep") {
    stream().replicas = 1;
    stream().copies = {"A"};
    pass(2);
    SUBCASE("without access to that server") {
      for (int second = 0; second < 40; ++second) {
        clock.advance(1s);
        auto now = servers.snapshot(clock.now());
        now.nodes["A"] = {
            .node = "A", .taken = clock.now(), .contact = cluster::Contact::no_access};
        watch.observe(now, clock.now());
      }
    }
    SUBCASE("asleep") {
      clock.advance(40s);
    }
    servers.change("A", [](auto& server) { server.restart("2.10.29"); });
    pass(1);
    CHECK(watch.outages().unobserved == 41s);
    CHECK(watch.outages().longest == 0s);
    CHECK(watch.outages().silent_server.empty());
  }

  TEST_CASE_FIXTURE(Flowing, "a silent server is reported only if a stream needs it") {
    stream().replicas = 1;
    stream().copies = {"A"};
    pass(2);
    const auto freeze = [&](const char* node, int seconds) {
      servers.change(node, [](auto& server) { server.hangs = true; });
      pass(seconds);
      servers.change(node, [](auto& server) { server.hangs = false; });
      pass(1);
    };
    freeze("B", 20);
    freeze("A", 3);
    CHECK(watch.outages().silent_server.empty());
    freeze("A", 20);
    CHECK(watch.outages().silent_server == "A");
    CHECK(watch.outages().longest_silence == 21s);
    CHECK(watch.outages().longest == 0s);
  }

  TEST_CASE_FIXTURE(Flowing, "a silent leader of a replicated stream is reported") {
    servers.change("A", [](auto& server) { server.hangs = true; });
    pass(6);
    servers.change("A", [](auto& server) { server.hangs = false; });
    pass(1);
    CHECK(watch.outages().silent_server == "A");
  }

  TEST_CASE_FIXTURE(Flowing, "a silent server is offline once the meta leader has lost it too") {
    stream().replicas = 1;
    stream().copies = {stream().leader = "B"};
    pass(2);
    servers.change("B", [](auto& server) { server.hangs = true; });
    pass(15);
    CHECK(watch.outages().longest == 0s);
    lost_by_meta_leader = "B";
    pass(5);
    CHECK(watch.outages().is_ongoing);
    CHECK(watch.outages().longest == 20s);

    lost_by_meta_leader.clear();
    servers.change("B", [](auto& server) { server.hangs = false; });
    pass(1);
    CHECK(watch.outages().longest == 21s);
    CHECK(watch.outages().silent_server.empty());
  }

  TEST_CASE_FIXTURE(Flowing, "a stream without a leader is an outage only beyond an election") {
    const auto lose_leader_for = [&](int seconds) {
      stream().leader = "";
      pass(seconds);
      stream().leader = "A";
      pass(1);
    };
    lose_leader_for(4);
    CHECK(watch.outages().leaderless_stream.empty());
    lose_leader_for(6);
    CHECK(watch.outages().leaderless_stream == "APP/ORDERS");
    lose_leader_for(12);
    CHECK(watch.outages().leaderless_stream == "APP/ORDERS");
    CHECK(watch.outages().longest_leaderless == 11s);
  }

  TEST_CASE_FIXTURE(
      Flowing, "a consumer stall that begins with a step is reported once, as is its recovery") {
    step("A/step-down");
    consumer().leader = "B";
    delivers = false;
    pass(2);
    step("A/restart-node");
    pass(12);
    CHECK(news.empty());
    pass(10);
    CHECK(news == std::vector<std::string>{
                      "consumer APP/ORDERS/DUR has not delivered any messages for 15s, although "
                      "clients are waiting; the stall began with step A/step-down"});
    REQUIRE(watch.stalls().size() == 1);
    CHECK(watch.stalls()[0].previous_leader == "A");
    CHECK(watch.consumers_in_doubt().empty());
    stream().retention = "interest";
    adjust = [](auto& one) { one.num_waiting = 1; };
    is_kept_only_by_a = true;
    pass(1);
    CHECK(watch.consumers_in_doubt() == std::set<std::string>{"APP/ORDERS/DUR"});
    delivers = true;
    pass(1);
    CHECK(news.back() == "consumer APP/ORDERS/DUR is no longer stalled");
    CHECK(watch.stalls().empty());
  }

  TEST_CASE_FIXTURE(Flowing,
                    "leadership is not moved back for a consumer that gets no pull requests") {
    step("A/step-down");
    consumer().leader = "B";
    delivers = false;
    adjust = [](auto& one) { one.num_pending = 7; };
    pass(20);
    REQUIRE(watch.stalls().size() == 1);
    CHECK(watch.stalls()[0].cause == Cause::no_requests);
    CHECK(watch.stalls()[0].previous_leader.empty());
  }

  TEST_CASE_FIXTURE(Flowing,
                    "a leaderless stream is reported as one stall, without its consumers") {
    step("A/restart-node");
    stream().leader.clear();
    publishes = delivers = false;
    pass(20);
    REQUIRE(watch.stalls().size() == 1);
    CHECK(watch.stalls()[0].key == "APP/ORDERS");
    CHECK(watch.stalls()[0].cause == Cause::no_leader);
  }

  TEST_CASE_FIXTURE(Flowing, "a leader whose monitoring is silent is not reported as missing") {
    step("B/restart-node");
    servers.change("A", [](support::FakeServer& server) { server.hangs = true; });
    pass(20);
    CHECK(watch.stalls().empty());
  }

  TEST_CASE_FIXTURE(Flowing, "a stopped publisher does not hide a stalled consumer") {
    step("A/step-down");
    publishes = delivers = false;
    pass(20);
    REQUIRE(watch.stalls().size() == 2);
    CHECK(watch.stalls()[0].cause == Cause::no_messages);
    CHECK(watch.stalls()[1].cause == Cause::no_deliveries);
  }

  TEST_CASE_FIXTURE(Flowing, "pauses caused by the application do not count as stalls") {
    step("A/step-down");
    SUBCASE("a pause of ten seconds") {
      delivers = false;
      pass(10);
      delivers = true;
    }
    SUBCASE("an end long after the step") {
      pass(20);
      publishes = delivers = false;
    }
    SUBCASE("a worker with long jobs") {
      delivers = false;
      adjust = [](auto& one) { one.num_pending = one.num_ack_pending = 1; };
    }
    SUBCASE("a consumer at its limit of pending acknowledgments") {
      delivers = false;
      adjust = [](auto& one) {
        one.num_waiting = one.num_pending = one.num_ack_pending = 1;
        one.config.max_ack_pending = 1;
      };
    }
    SUBCASE("a filter that no new message matches") {
      stream().retention = "interest";
      delivers = false;
      adjust = [](auto& one) { one.num_waiting = 1; };
    }
    SUBCASE("a paused consumer") {
      delivers = false;
      adjust = [](auto& one) {
        one.paused = one.push_bound = true;
        one.num_pending = 1;
      };
    }
    SUBCASE("a deleted consumer") {
      delivers = false;
      stream().consumers.clear();
    }
    pass(40);
    CHECK(news.empty());
  }

  TEST_CASE_FIXTURE(Flowing,
                    "a stream with one message every 10 s is not stalled after 40 s without one") {
    delivers = false;
    for (int i = 0; i < 6; ++i) {
      publishes = false;
      pass(9);
      step("A/step-down");
      publishes = true;
      pass(1);
    }
    publishes = false;
    pass(40);
    CHECK(news.empty());
  }
}
