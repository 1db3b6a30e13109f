// SPDX-License-Identifier: Apache-2.0
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;

namespace {

using Risks = std::vector<std::string>;

// The servers' clocks are at 12:00 for the baseline, and at 12:01 afterwards.
struct DuringRun : JetStreamFixture {
  static constexpr const char* kBefore = "2026-01-01T11:00:00Z";
  static constexpr const char* kDuring = "2026-01-01T12:00:30Z";
  static constexpr const char* kJustNow = "2026-01-01T12:00:59Z";

  explicit DuringRun(FakeStream first = {.consumers = {{.created = kBefore}}})
      : JetStreamFixture(std::move(first)) {
    stream().created = kBefore;
    jetstream.now = *base::parse_time("2026-01-01T12:00:00Z");
    show();
    before = support::make_baseline(plan, now());
    jetstream.now += std::chrono::minutes(1);
  }
};

nats::StreamDetail& first_stream(nats::Jsz& jsz) {
  return jsz.account_details.at(0).stream_detail.at(0);
}

}  // namespace

TEST_SUITE("gates: jetstream data and quorum") {
  TEST_CASE("a lagging replica is unhealthy although the leader reports it as current") {
    JetStreamFixture fixture;
    fixture.stream().last = fixture.stream().messages = 5028;
    fixture.show();
    fixture.stream().ends_at["D"] = 1484;
    fixture.show();
    CHECK(fixture.is_met({"replicas-current"}));
    CHECK(has(
        fixture.unmet("streams-caught-up"),
        "D: stream APP/ORDERS ends at sequence 1484, but its leader A had already reached 5028"));
  }

  // 2.10.27 reported this for an empty replica in one of ten restarts, for a few milliseconds.
  TEST_CASE("a restarted replica that wrongly claims leadership has not caught up") {
    JetStreamFixture fixture;
    fixture.stream().last = fixture.stream().messages = 20000;
    fixture.stream().ends_at["A"] = 0;
    fixture.stream().leader = "B";
    fixture.step.node = "A";
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") jsz.account_details.front().stream_detail.front().cluster->leader = "A";
    });
    CHECK(
        has(fixture.unmet("streams-caught-up"),
            "A: stream APP/ORDERS ends at sequence 0, but its leader B had already reached 20000"));
    CHECK(fixture.is_met({"raft-groups-have-leader"}));
  }

  TEST_CASE("two replicas that both claim leadership count as no leader") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      auto& streams = jsz.account_details.front().stream_detail;
      streams.front().cluster->leader = node == "D" ? "" : node;
    });
    CHECK(
        has(fixture.unmet("raft-groups-have-leader"), "A reports A, B reports B, D reports none"));
  }

  TEST_CASE("a server that does not report its replica yet has not caught up") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "D") jsz.account_details.clear();
    });
    CHECK(has(fixture.unmet("streams-caught-up"), "D: does not report stream APP/ORDERS yet"));
  }

  TEST_CASE("under load a replica may lag by the messages since the previous sample") {
    JetStreamFixture fixture;
    const auto lags = [](const std::string& node, nats::Jsz& jsz) {
      if (node != "A") return;
      auto& peer = support::stream_peer(jsz, "ORDERS", "D");
      peer.lag = 20;
      peer.current = false;
    };
    fixture.stream().last = fixture.stream().messages = 200;
    fixture.stream().ends_at["D"] = 180;
    fixture.show(lags);
    // The leader was at 100 in the previous sample.
    CHECK(fixture.is_met({"replicas-current", "streams-caught-up"}));
    fixture.stream().last = fixture.stream().messages = 300;
    fixture.stream().ends_at["D"] = 199;
    fixture.show(lags);
    CHECK_FALSE(fixture.is_met({"replicas-current"}));
    CHECK_FALSE(fixture.is_met({"streams-caught-up"}));
  }

  TEST_CASE("servers with different poll intervals are compared with earlier samples") {
    JetStreamFixture fixture;
    const auto started = fixture.clock.now();
    const auto earlier_sample = [&](const std::string& node, std::uint64_t last, base::Time taken) {
      fixture.stream().last = fixture.stream().messages = last;
      auto jsz = fixture.jetstream.reported_by(node);
      return std::make_shared<const cluster::JetStreamSample>(
          cluster::JetStreamSample{taken, taken, jsz});
    };
    auto seen = fixture.now();
    auto& leader = seen.nodes["A"];
    leader.jetstream = earlier_sample("A", 900, started - std::chrono::milliseconds(100));
    leader.jetstream_before = earlier_sample("A", 800, started - std::chrono::milliseconds(400));
    leader.jetstream_earlier = {earlier_sample("A", 500, started - std::chrono::seconds(3)),
                                earlier_sample("A", 100, started - std::chrono::seconds(9))};
    seen.nodes["B"].jetstream = earlier_sample("B", 900, started);
    const auto evaluate = [&](std::uint64_t last) {
      seen.nodes["D"].jetstream_before =
          earlier_sample("D", last, started - std::chrono::seconds(4));
      seen.nodes["D"].jetstream = earlier_sample("D", last, started - std::chrono::seconds(2));
      seen.nodes["D"].jetstream_interval = std::chrono::seconds(2);
      return gates::all_met(
          gates::evaluate({"streams-caught-up"},
                          {fixture.plan, fixture.step, seen, fixture.before, started, false}));
    };
    CHECK(evaluate(500));
    CHECK_FALSE(evaluate(499));
  }

  TEST_CASE("an idle replica has the same messages as its leader") {
    JetStreamFixture fixture;
    const auto fewer = [](const std::string& node, nats::Jsz& jsz) {
      if (node == "D") jsz.account_details[0].stream_detail[0].state.messages = 60;
    };
    fixture.show(fewer);
    CHECK(fixture.is_met({"streams-caught-up"}));  // the samples may differ in time
    fixture.show(fewer);
    CHECK(has(fixture.unmet("streams-caught-up"), "has 60 messages starting at sequence 1"));
  }

  TEST_CASE("the first sequence of an empty stream may differ between releases") {
    JetStreamFixture fixture;
    fixture.stream().messages = 0;
    fixture.show_twice([](const auto& node, auto& jsz) {
      jsz.account_details[0].stream_detail[0].state.first_seq = node == "D" ? 101 : 0;
    });
    CHECK(fixture.is_met({"streams-caught-up"}));
  }

  TEST_CASE("a stream that is empty after a restart has lost its messages") {
    DuringRun fixture({.name = "SINGLE", .copies = {"D"}, .leader = "D", .replicas = 1});
    fixture.stream().first = fixture.stream().last = fixture.stream().messages = 0;
    fixture.show();
    CHECK(fixture.risks("no-stream-data-lost") == Risks{"stream-damaged:APP/SINGLE"});
    CHECK_FALSE(fixture.is_damaged("no-stream-data-lost"));
    fixture.show();
    CHECK(fixture.is_damaged("no-stream-data-lost"));
  }

  TEST_CASE("a stream emptied by a restart is detected even if publishers have refilled it") {
    DuringRun fixture;
    fixture.before[cluster::kWholeCluster].jetstream->streams["APP/ORDERS"].last_time =
        *base::parse_time(DuringRun::kBefore);
    fixture.stream().last = 300;
    const auto is_met_with = [&](std::uint64_t first, const char* time) {
      fixture.stream().first = first;
      fixture.stream().messages = 301 - first;
      fixture.show_twice([&](const auto&, auto& jsz) { first_stream(jsz).state.first_ts = time; });
      return fixture.is_met({"no-stream-data-lost"});
    };
    CHECK(is_met_with(1, DuringRun::kBefore));
    CHECK(is_met_with(101, DuringRun::kDuring));  // purged
    CHECK_FALSE(is_met_with(1, DuringRun::kDuring));
  }

  TEST_CASE("applications may purge, delete and recreate streams and consumers") {
    DuringRun fixture;
    auto& stream = fixture.stream();
    SUBCASE("a purge") {
      stream.first = 101;
      stream.messages = 0;
    }
    SUBCASE("deleted messages") {
      stream.messages = 70;
    }
    SUBCASE("a deleted consumer") {
      stream.consumers.clear();
    }
    SUBCASE("a recreated consumer") {
      stream.consumers = {{.delivered = 0, .ack_floor = 0, .created = DuringRun::kDuring}};
    }
    SUBCASE("a deleted stream") {
      fixture.jetstream.streams.clear();
    }
    SUBCASE("a recreated stream") {
      stream = {.last = 3, .messages = 3, .created = DuringRun::kDuring};
    }
    fixture.show_twice();
    CHECK(sentences(fixture.evaluate(kBack)) == "");
    CHECK(sentences(fixture.evaluate(kStop)) == "");
  }

  TEST_CASE("a later creation time on one replica does not mean that the stream was recreated") {
    DuringRun fixture;
    fixture.stream().last = fixture.stream().messages = 50;
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") first_stream(jsz).created = DuringRun::kDuring;
    });
    CHECK(fixture.is_damaged("no-stream-data-lost"));
  }

  TEST_CASE("a stream may lack a leader while it is created or deleted") {
    DuringRun fixture;
    const auto is_met = [&] { return fixture.is_met(kBack) && fixture.is_met(kStop); };
    fixture.jetstream.streams.push_back(
        {.name = "JOB", .leader = "", .created = DuringRun::kJustNow});
    auto& job = fixture.jetstream.streams.back();
    fixture.show_twice();
    CHECK(is_met());
    job.created = DuringRun::kDuring;
    fixture.show_twice();
    CHECK_FALSE(is_met());
    job.copies = {"D"};
    fixture.show();
    CHECK(is_met());
    fixture.show();
    CHECK_FALSE(is_met());
  }

  TEST_CASE("a consumer makes its server unhealthy only after its first election") {
    DuringRun fixture;
    fixture.cluster.change("D", [](auto& d) {
      d.healthy = false;
      d.health_error = "JetStream consumer 'APP > ORDERS > DUR' is not current";
    });
    fixture.show();
    CHECK_FALSE(fixture.is_met({"healthz-ok"}));
    fixture.stream().consumers[0].created = DuringRun::kJustNow;
    fixture.show();
    CHECK(fixture.is_met({"healthz-ok"}));
  }

  TEST_CASE("a consumer that no server runs is unhealthy, unless it is newer than /jsz") {
    JetStreamFixture fixture;
    const nats::Healthz missing{.status = "unavailable",
                                .error = "JetStream consumer 'APP > ORDERS > C' is not current"};
    const auto is_met_after = [&](const nats::Healthz& earlier) {
      auto seen = fixture.now();
      auto& d = seen.nodes.at("D");
      auto jetstream = *d.jetstream;
      jetstream.healthz = earlier;
      d.jetstream = std::make_shared<const cluster::JetStreamSample>(jetstream);
      d.healthz = missing;
      return gates::all_met(gates::evaluate(
          {"healthz-ok"},
          {fixture.plan, fixture.step, seen, fixture.before, fixture.clock.now(), false}));
    };
    CHECK(is_met_after({.status = "ok"}));
    CHECK_FALSE(is_met_after(missing));
  }

  TEST_CASE("a replica of an interest stream may keep a message of a deleted consumer") {
    DuringRun fixture({.retention = "interest",
                       .messages = 0,
                       .consumers = {{.delivered = 100, .ack_floor = 0}}});
    const auto stray = [](const auto& node, auto& jsz) {
      if (node == "D") first_stream(jsz).state.messages = 1;
    };
    fixture.show_twice(stray);
    CHECK_FALSE(fixture.is_met({"streams-caught-up"}));
    fixture.stream().consumers.clear();
    fixture.show_twice(stray);
    CHECK(fixture.is_met({"streams-caught-up"}));
  }

  TEST_CASE("a replica of an interest stream may remove acknowledged messages late") {
    JetStreamFixture fixture(FakeStream{.retention = "interest",
                                        .first = 91,
                                        .messages = 10,
                                        .consumers = {{.delivered = 95, .ack_floor = 90}}});
    const auto is_met_with = [&](const std::string& on, std::uint64_t first) {
      fixture.show_twice([&](const auto& node, auto& jsz) {
        if (node == on)
          first_stream(jsz).state = {.messages = 101 - first, .first_seq = first, .last_seq = 100};
      });
      return fixture.is_met(kBack);
    };
    CHECK(is_met_with("D", 41));
    CHECK(is_met_with("A", 41));  // it has become the leader
    CHECK_FALSE(is_met_with("D", 94));
    fixture.stream().retention = "workqueue";
    CHECK_FALSE(is_met_with("D", 41));
  }

  TEST_CASE("a replica with missing interior messages is detected under load") {
    JetStreamFixture fixture;
    const auto is_met_with_hole_on = [&](const std::string& on) {
      for (int sample = 0; sample < 2; ++sample) {
        fixture.stream().last += 10;
        fixture.stream().messages += 7;  // an application deletes some
        fixture.show([&](const auto& node, auto& jsz) {
          if (node == on) first_stream(jsz).state.messages -= 30;
        });
      }
      return fixture.is_met({"streams-caught-up"});
    };
    CHECK(is_met_with_hole_on(""));
    CHECK_FALSE(is_met_with_hole_on("D"));
    CHECK_FALSE(is_met_with_hole_on("A"));
  }

  TEST_CASE("changes to the consumers of internal streams are ignored") {
    DuringRun fixture({.name = "$MQTT_msgs", .consumers = {{.name = "a"}, {.name = "b"}}});
    fixture.stream().consumers = {{.name = "a", .ack_floor = 0},
                                  {.name = "c", .leader = "D", .replicas = 1, .in_memory = true}};
    fixture.show_twice();
    CHECK(sentences(fixture.evaluate(kBack)) == "");
    CHECK(sentences(fixture.evaluate(kStop)) == "");
  }

  TEST_CASE("a stream created during the run needs no acceptance unless messages would be lost") {
    DuringRun fixture;
    fixture.jetstream.streams.push_back({.name = "JOB",
                                         .copies = {"D"},
                                         .leader = "D",
                                         .replicas = 1,
                                         .created = DuringRun::kDuring});
    fixture.show_twice();
    CHECK(fixture.is_met(kStop));
    fixture.jetstream.streams.back().storage = "memory";
    fixture.show_twice();
    CHECK(fixture.risks("loss-accepted") == Risks{"memory-only-data:APP/JOB"});
    CHECK(fixture.evaluate({"loss-accepted"}).front().is_lasting);
    fixture.jetstream.streams.back().messages = 0;
    fixture.show_twice();
    CHECK(fixture.is_met(kStop));
  }

  TEST_CASE("a standalone server has lost its store if all of its streams are gone") {
    const FakeStream single{.name = "ONE", .copies = {"D"}, .leader = "D", .replicas = 1};
    JetStreamFixture fixture({single, single});
    fixture.jetstream.streams.back().name = "TWO";
    const auto standalone = [](const auto&, nats::Jsz& jsz) { jsz.meta_cluster.reset(); };
    fixture.show(standalone);
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    fixture.jetstream.streams.pop_back();
    fixture.show_twice(standalone);
    CHECK(fixture.is_met({"no-stream-data-lost"}));
    fixture.jetstream.streams.clear();
    fixture.show_twice(standalone);
    CHECK(fixture.risks("no-stream-data-lost") ==
          Risks{"store-not-persistent:APP/ONE", "store-not-persistent:APP/TWO"});
  }

  TEST_CASE("acknowledged messages that reappear are detected") {
    JetStreamFixture fixture(FakeStream{.name = "WORK",
                                        .retention = "workqueue",
                                        .first = 1,
                                        .last = 500,
                                        .messages = 300,
                                        .consumers = {{.delivered = 220}}});
    fixture.stream().last = 510;
    fixture.stream().messages = 310;
    fixture.show_twice();
    CHECK(fixture.is_met({"no-stream-data-lost"}));  // ten new messages
    fixture.stream().messages = 290;
    fixture.show_twice();
    CHECK(fixture.is_met({"no-stream-data-lost"}));  // twenty messages were acknowledged
    fixture.stream().messages = 500;
    fixture.show_twice();
    CHECK(has(fixture.unmet("no-stream-data-lost"),
              "had 300 messages and has received only 10 more, but now has 500"));
  }

  TEST_CASE("limits may remove messages, but removed messages must not reappear") {
    JetStreamFixture fixture(FakeStream{.first = 11, .last = 110});
    const auto limited = [](const std::string&, nats::Jsz& jsz) {
      jsz.account_details[0].stream_detail[0].config.max_msgs = 100;
    };
    fixture.stream().first = 31;
    fixture.stream().last = 130;
    fixture.stream().messages = 100;
    fixture.show_twice(limited);
    CHECK(fixture.is_met({"no-stream-data-lost"}));
    fixture.stream().first = 5;
    fixture.show_twice(limited);
    CHECK(has(fixture.unmet("no-stream-data-lost"), "started at sequence 11 and now starts at 5"));
  }

  TEST_CASE("no replica of a stream that rejects messages at its limit may exceed it") {
    JetStreamFixture fixture;
    const auto show_with = [&](std::uint64_t messages_on_d) {
      fixture.show_twice([&](const std::string& node, nats::Jsz& jsz) {
        auto& stream = jsz.account_details[0].stream_detail[0];
        stream.config.discard = "new";
        stream.config.max_msgs = 100;
        if (node == "D") stream.state.messages = stream.state.last_seq = messages_on_d;
      });
    };
    show_with(100);
    CHECK(fixture.is_met({"no-stream-data-lost"}));
    show_with(101);
    CHECK(has(fixture.unmet("no-stream-data-lost"), "D: stream APP/ORDERS exceeds its limit"));
  }

  TEST_CASE("a replica has the oldest messages of its leader, also under load") {
    JetStreamFixture fixture;
    const auto is_met_with = [&](const std::string& first_time_on_d) {
      for (int sample = 0; sample < 2; ++sample) {
        fixture.stream().last = fixture.stream().messages += 10;
        fixture.show([&](const std::string& node, nats::Jsz& jsz) {
          auto& stream = jsz.account_details[0].stream_detail[0];
          stream.config.max_age = std::chrono::hours(24);
          stream.state.first_ts = node == "D" ? first_time_on_d : "2026-01-01T00:00:00Z";
          stream.state.first_seq = node == "D" ? 41 : 1;
          stream.state.messages -= stream.state.first_seq - 1;
          jsz.now = *base::parse_time("2026-01-02T00:00:00Z");
        });
      }
      return fixture.is_met({"streams-caught-up"});
    };
    CHECK(is_met_with("2026-01-01T00:00:02Z"));  // its clock is ahead
    CHECK_FALSE(is_met_with("2026-01-01T09:00:00Z"));
  }

  TEST_CASE("a replica that has stored a duplicate is found under load") {
    JetStreamFixture fixture;
    const auto is_met_with = [&](const std::string& last_time_on_d) {
      fixture.stream().last = fixture.stream().messages += 10;
      fixture.show([&](const std::string& node, nats::Jsz& jsz) {
        jsz.account_details[0].stream_detail[0].config.max_msgs_per_subject = 1000;
        auto& state = jsz.account_details[0].stream_detail[0].state;
        state.last_ts = node == "D" ? last_time_on_d : "2026-01-01T00:00:00.1Z";
        if (node == "D") state.messages = ++state.last_seq;
      });
      return fixture.is_met({"streams-caught-up"});
    };
    CHECK(is_met_with("2026-01-01T00:00:00.2Z"));  // it was asked later
    CHECK_FALSE(is_met_with("2026-01-01T00:00:00.1Z"));
    CHECK_FALSE(fixture.is_damaged("streams-caught-up"));
    fixture.step.node = "A";  // the leader
    CHECK_FALSE(is_met_with("2026-01-01T00:00:00.1Z"));
    CHECK(fixture.is_damaged("streams-caught-up"));
    fixture.plan.policy.accept = {fixture.risks("streams-caught-up")};
    CHECK(fixture.is_met({"streams-caught-up"}));
  }

  TEST_CASE("a replica of a work queue removes what its leader has removed, also under load") {
    JetStreamFixture fixture(FakeStream{.retention = "workqueue"});
    const auto unmet_with = [&](bool is_stuck) {
      for (int sample = 0; sample < 2; ++sample) {
        fixture.stream().first += 10;
        fixture.stream().last += 10;
        fixture.show([&](const std::string& node, nats::Jsz& jsz) {
          auto& state = jsz.account_details[0].stream_detail[0].state;
          if (node == "D") state.first_seq = is_stuck ? 1 : state.first_seq - 15;
          state.messages = state.last_seq + 1 - state.first_seq;
        });
      }
      return fixture.unmet("streams-caught-up");
    };
    CHECK(has(unmet_with(true), "starting at sequence 1, but its leader A"));
    CHECK(unmet_with(false) == "");
  }

  TEST_CASE("replicas may differ in messages that have reached max_deliver, but not in others") {
    JetStreamFixture fixture(
        FakeStream{.retention = "workqueue", .messages = 0, .consumers = {{.delivered = 100}}});
    const auto is_met_with = [&](std::int64_t max_deliver, std::uint64_t on_d, std::uint64_t rate) {
      for (int sample = 0; sample < 2; ++sample) {
        fixture.stream().consumers[0].delivered = fixture.stream().last += rate;
        fixture.show([&](const std::string& node, nats::Jsz& jsz) {
          auto& stream = first_stream(jsz);
          stream.consumer_detail[0].config.max_deliver = max_deliver;
          stream.consumer_detail[0].num_redelivered = 5;
          stream.consumer_detail[0].num_ack_pending = 0;
          stream.state.messages = node == "D" ? on_d : 1;
        });
      }
      return fixture.is_met({"streams-caught-up"});
    };
    CHECK(is_met_with(2, 6, 0));
    CHECK_FALSE(is_met_with(2, 7, 0));
    CHECK_FALSE(is_met_with(-1, 6, 0));
    CHECK(is_met_with(2, 6, 10));
    CHECK_FALSE(is_met_with(2, 60, 10));
    fixture.before[cluster::kWholeCluster].jetstream->streams["APP/ORDERS"].delivered = 60;
    CHECK(is_met_with(2, 60, 10));  // they may be from before the run
  }

  TEST_CASE("replicas of an idle stream may expire their messages at different times") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      first_stream(jsz).config.max_age = std::chrono::seconds(5);
      if (node == "D") first_stream(jsz).state = {.messages = 99, .first_seq = 2, .last_seq = 100};
    });
    CHECK(fixture.is_met({"streams-caught-up"}));
  }

  TEST_CASE("a durable consumer keeps its acknowledgments") {
    JetStreamFixture fixture(FakeStream{.consumers = {{}}});
    fixture.stream().consumers[0].ack_floor = 4;
    fixture.show_twice();
    CHECK(has(fixture.unmet("no-consumer-state-lost"),
              "the ack floor of consumer APP/ORDERS/DUR dropped from 5 to 4"));
    fixture.stream().consumers[0].ack_floor = 0;
    fixture.show_twice([](const auto&, auto& jsz) {
      first_stream(jsz).consumer_detail[0].num_ack_pending = 1;  // it holds the floor down
    });
    CHECK(fixture.is_met({"no-consumer-state-lost"}));
  }

  TEST_CASE("no repair is suggested for a replica that its server does not report") {
    JetStreamFixture fixture;
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "D") jsz.account_details[0].stream_detail.clear();
    });
    CHECK(has(fixture.unmet("streams-caught-up"), "does not report stream APP/ORDERS"));
    CHECK(gates::main_cause(fixture.evaluate({"streams-caught-up"})).hint == "");
  }

  TEST_CASE("a node is compared with the baseline before its change, or else that of the run") {
    JetStreamFixture fixture;
    fixture.stream().last = fixture.stream().messages = 200;
    fixture.show_twice();
    fixture.before["D"] = cluster::node_baseline("D", fixture.now());
    fixture.stream().last = fixture.stream().messages = 150;
    fixture.show_twice();
    CHECK(has(fixture.unmet("no-stream-data-lost"), "ended at sequence 200"));
    fixture.step.node.clear();
    CHECK(fixture.is_met({"no-stream-data-lost"}));  // it was 100 when the run started
    fixture.before.clear();
    CHECK(has(fixture.unmet("no-stream-data-lost"), "the state before the change is unknown"));
  }

  TEST_CASE("a node may stop if every R3 group has two other replicas") {
    JetStreamFixture fixture(FakeStream{.consumers = {{}}});
    CHECK(sentences(fixture.evaluate(kStop)) == "");
    fixture.show([](const auto& node, auto& jsz) {
      if (node == "A") support::stream_peer(jsz, "ORDERS", "B").offline = true;
    });
    CHECK(has(
        fixture.unmet("raft-quorum-without-node"),
        "D: stopping this server would leave stream APP/ORDERS (R3) without a quorum (remaining: "
        "A), expected 2 current replicas"));
    fixture.step.node = "B";  // this replica is already offline
    CHECK(fixture.is_met({"raft-quorum-without-node"}));
  }

  TEST_CASE("a stopped node needs no quorum check before its start") {
    JetStreamFixture fixture;
    fixture.cluster.change("D", [](auto& d) { d.up = false; });
    fixture.show([](const auto& node, auto& jsz) {
      if (node != "A") return;
      support::meta_peer(jsz, "D").offline = true;
      support::stream_peer(jsz, "ORDERS", "D").offline = true;
    });
    CHECK(sentences(fixture.evaluate(kStop)) == "");
    fixture.cluster.change("D", [](auto& d) { d.up = d.hangs = true; });
    CHECK_FALSE(fixture.is_met(kStop));  // a hung server has not exited
  }

  TEST_CASE("no server may stop if two of five meta peers are offline") {
    support::FakeCluster five({"A", "B", "D", "E", "F"});
    JetStreamFixture fixture;
    fixture.jetstream.peers = {"A", "B", "D", "E", "F"};
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node != "A") return;
      for (const auto* away : {"E", "F"})
        support::meta_peer(jsz, away).offline = true;
    });
    CHECK(
        has(fixture.unmet("meta-quorum-without-node"),
            "would leave the 5-member meta group without a quorum (remaining: A, B), expected 3"));
  }

  TEST_CASE("R1 and R2 streams are reported unless the plan accepts them") {
    JetStreamFixture fixture(
        {{.name = "SINGLE", .copies = {"D"}, .leader = "D", .replicas = 1},
         {.name = "PAIR", .copies = {"B", "D"}, .leader = "B", .replicas = 2},
         {.name = "ELSEWHERE", .copies = {"B"}, .leader = "B", .replicas = 1}});
    const auto unmet = fixture.unmet("offline-accepted");
    CHECK(has(unmet, "stream APP/SINGLE has one replica"));
    CHECK(fixture.risks("offline-accepted") ==
          Risks{"stream-offline:APP/PAIR", "stream-offline:APP/SINGLE"});
    CHECK(has(unmet, "stream APP/PAIR has two replicas"));
    CHECK_FALSE(has(unmet, "ELSEWHERE"));
    CHECK(fixture.is_met({"raft-quorum-without-node", "loss-accepted"}));
    fixture.plan.policy.accept = {{"stream-offline:SINGLE", "stream-offline:APP/PAIR"}};
    CHECK(fixture.is_met(kStop));
    fixture.plan.policy.accept = {{"stream-offline:OTHER/*", "memory-only-data", "single-server"}};
    CHECK_FALSE(fixture.is_met(kStop));
    fixture.plan.policy.accept = {{"stream-offline"}};
    CHECK(fixture.is_met(kStop));
  }

  TEST_CASE("accepting downtime does not accept the loss of an R1 memory stream") {
    JetStreamFixture fixture(FakeStream{
        .name = "CACHE", .copies = {"D"}, .leader = "D", .replicas = 1, .storage = "memory"});
    fixture.plan.policy.accept = {{"stream-offline"}};
    CHECK(has(fixture.unmet("loss-accepted"),
              "stream APP/CACHE stores its 100 messages only in memory on D"));
    fixture.plan.policy.accept = {{"memory-only-data:CACHE"}};
    CHECK(fixture.is_met(kStop));
    fixture.stream().last = fixture.stream().messages = fixture.stream().first = 0;
    fixture.show_twice();
    CHECK(fixture.is_met({"no-stream-data-lost"}));
  }

  TEST_CASE("a consumer with fewer replicas than its stream is reported unless it is ephemeral") {
    JetStreamFixture fixture(
        FakeStream{.consumers = {{.name = "ONE", .leader = "D", .replicas = 1}}});
    CHECK(has(fixture.unmet("offline-accepted"), "consumer APP/ORDERS/ONE has one replica"));
    fixture.show([](const auto& node, auto& jsz) {
      if (node == "D")
        jsz.account_details[0].stream_detail[0].consumer_detail[0].config = {.num_replicas = 1};
    });
    CHECK(fixture.is_met({"offline-accepted"}));
  }

  TEST_CASE("the loss of an R1 memory consumer's acknowledgments must be accepted") {
    JetStreamFixture fixture(
        FakeStream{.consumers = {{.name = "ONE", .leader = "D", .replicas = 1, .in_memory = true},
                                 {.name = "THREE", .in_memory = true},
                                 {.name = "FILE", .leader = "D", .replicas = 1}}});
    fixture.plan.policy.accept = {{"stream-offline"}};
    const auto unmet = fixture.unmet("loss-accepted");
    CHECK(has(unmet, "consumer APP/ORDERS/ONE stores its acks only in memory on D"));
    CHECK(fixture.risks("loss-accepted") == Risks{"memory-only-data:APP/ORDERS/ONE"});
    CHECK_FALSE(has(unmet, "THREE"));
    CHECK_FALSE(has(unmet, "FILE"));
    fixture.plan.policy.accept.add("memory-only-data:APP/ORDERS/ONE");
    CHECK(fixture.is_met(kStop));

    // The stream has three replicas; its consumers are now in memory as well.
    fixture.stream().storage = "memory";
    fixture.show_twice();
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    CHECK(has(fixture.unmet("loss-accepted"), "consumer APP/ORDERS/FILE stores"));
  }

  TEST_CASE("a non-durable memory consumer is reported too, unless it has no acknowledgments") {
    JetStreamFixture fixture(FakeStream{
        .consumers = {{.name = "R4nd0m", .leader = "D", .replicas = 1, .in_memory = true}}});
    const auto with_policy = [&](const std::string& policy) {
      fixture.show_twice([&](const auto& node, auto& jsz) {
        if (node != "D") return;
        auto& config = jsz.account_details[0].stream_detail[0].consumer_detail[0].config;
        config.durable_name.clear();
        config.ack_policy = policy;
      });
    };
    with_policy("explicit");
    CHECK(fixture.is_met({"offline-accepted"}));
    CHECK(has(fixture.unmet("loss-accepted"), "consumer APP/ORDERS/R4nd0m stores"));
    CHECK(fixture.risks("loss-accepted") == Risks{"memory-only-data:APP/ORDERS/*"});
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    fixture.stream().consumers[0].ack_floor = 0;
    with_policy("explicit");
    CHECK(has(fixture.unmet("no-consumer-state-lost"), "dropped from 5"));
    with_policy("none");
    CHECK(fixture.is_met(kStop));
    fixture.stream().consumers.clear();  // its client has left
    fixture.show_twice();
    CHECK(fixture.is_met({"no-consumer-state-lost"}));
  }

  TEST_CASE("accepting a consumer reset does not accept the loss of its stream") {
    JetStreamFixture fixture(FakeStream{.consumers = {{}}});
    fixture.plan.policy.accept = {{"stream-damaged:APP/ORDERS/DUR"}};
    fixture.stream().consumers[0].ack_floor = 0;
    fixture.stream().last = fixture.stream().messages = 50;
    fixture.show_twice();
    CHECK(fixture.is_met({"no-consumer-state-lost"}));
    CHECK(has(fixture.unmet("no-stream-data-lost"), "ended at sequence 100 and now ends at 50"));
  }

  TEST_CASE("no server of a two-member meta group may stop unless the risk is accepted") {
    JetStreamFixture fixture;
    fixture.jetstream.peers = {"A", "D"};
    fixture.show_twice();
    CHECK(fixture.risks("meta-quorum-without-node") == Risks{"jetstream-api-offline"});
    fixture.plan.policy.accept = {{"jetstream-api-offline"}};
    CHECK(fixture.is_met({"meta-quorum-without-node"}));
  }

  TEST_CASE("accepting a meta group of two does not give up the quorum of a larger one") {
    JetStreamFixture fixture;
    fixture.plan.policy.accept = {{"jetstream-api-offline"}};
    fixture.show_twice([](const auto& node, auto& jsz) {
      if (node == "A") support::meta_peer(jsz, "B").offline = true;
    });
    CHECK_FALSE(fixture.is_met({"meta-quorum-without-node"}));
  }

  TEST_CASE("accepting the loss of memory streams does not hide the loss of replicated data") {
    JetStreamFixture fixture(FakeStream{.consumers = {{}}});
    fixture.plan.policy.accept = {{"memory-only-data", "store-not-persistent", "stream-offline"}};
    fixture.stream().consumers[0].ack_floor = 0;
    fixture.stream().last = fixture.stream().messages = fixture.stream().first = 0;
    fixture.show_twice();
    CHECK_FALSE(fixture.is_met({"no-stream-data-lost"}));
    CHECK_FALSE(fixture.is_met({"no-consumer-state-lost"}));
  }

  TEST_CASE("many unhealthy groups are shortened to a few names and a count") {
    std::vector<FakeStream> many;
    for (int i = 0; i < 12; ++i)
      many.push_back({.name = "S" + std::to_string(i), .leader = ""});
    JetStreamFixture fixture(many);
    const auto results = fixture.evaluate({"raft-groups-have-leader"});
    CHECK(results.size() == 6);
    CHECK(results.back().actual == "and 7 more");
  }
}
