// SPDX-License-Identifier: Apache-2.0
#include "cluster/damage.h"

#include "tests/support/fake_clock.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

using Lacking = std::map<std::string, std::uint64_t>;

// The stream APP/ORDERS on A, B and D.
struct Replicas {
  support::FakeCluster cluster{{"A", "B", "D"}, "C"};
  support::FakeJetStream jetstream;
  support::FakeClock clock;
  base::WallTime time_of_servers;
  std::function<void(nats::StreamDetail&)> configure = [](nats::StreamDetail&) {};

  // One poll, with the states of A, B and D.
  void poll(const std::vector<nats::StreamState>& states) {
    jetstream.show(cluster, [&](const std::string& node, nats::Jsz& jsz) {
      auto& stream = jsz.account_details.at(0).stream_detail.at(0);
      stream.state = states.at(std::string("ABD").find(node));
      jsz.now = time_of_servers;
      configure(stream);
    });
  }

  void poll_twice(const std::vector<nats::StreamState>& states) {
    poll(states);
    poll(states);
  }

  std::optional<cluster::Damage> damage() {
    const auto all = cluster::compare_streams(cluster.snapshot(clock.now())).damages;
    return all.empty() ? std::nullopt : std::optional(all.at("APP/ORDERS"));
  }

  Lacking lacking() { return damage().value_or(cluster::Damage()).lacking; }
};

nats::StreamState state(std::uint64_t messages, std::uint64_t last, std::uint64_t first = 1) {
  return {.messages = messages, .first_seq = first, .last_seq = last};
}

}  // namespace

TEST_SUITE("cluster: damage") {
  TEST_CASE_FIXTURE(Replicas,
                    "missing messages are detected under load, whichever replica is ahead") {
    poll({state(600, 600), state(599, 599), state(471, 601)});
    poll({state(620, 620), state(621, 621), state(489, 619)});
    CHECK(lacking() == Lacking{{"D", 130}});
    CHECK(damage()->is_majority_full());
    CHECK(damage()->describe() == "The replica on D is missing 130 messages.");
  }

  TEST_CASE_FIXTURE(Replicas, "a new replica is not complete until two samples show its messages") {
    const auto is_unknown = [&] {
      return cluster::compare_streams(cluster.snapshot(clock.now())).unknown.contains("APP/ORDERS");
    };
    poll({state(1904, 1904), state(0, 0, 0), state(1904, 1904)});
    poll({state(1908, 1908), state(3, 1908, 1906), state(1908, 1908)});
    CHECK(is_unknown());
    poll({state(1910, 1910), state(5, 1910, 1906), state(1910, 1910)});
    CHECK(lacking() == Lacking{{"B", 1905}});

    poll({state(1904, 1904), state(0, 0, 0), state(1904, 1904)});
    poll_twice({state(1908, 1908), state(1908, 1908), state(1908, 1908)});
    CHECK_FALSE(is_unknown());
    CHECK_FALSE(damage());
  }

  TEST_CASE_FIXTURE(Replicas, "replicas that only lag are not damaged") {
    poll({state(600, 600), state(300, 300), state(601, 601)});
    poll({state(620, 620), state(500, 500), state(619, 619)});
    CHECK_FALSE(damage());
  }

  TEST_CASE_FIXTURE(Replicas, "replicas that begin after the end of their leader are damaged") {
    for (const std::string retention : {"limits", "workqueue"}) {
      CAPTURE(retention);
      configure = [&](auto& stream) { stream.config.retention = retention; };
      poll({state(390, 390), state(2, 475, 474), state(2, 475, 474)});
      poll({state(400, 400), state(2, 475, 474), state(2, 475, 474)});
      CHECK(lacking() == Lacking{{"B", 398}, {"D", 398}});
    }
  }

  TEST_CASE_FIXTURE(Replicas,
                    "replicas that begin after the end of a lagging one are not damaged") {
    poll({state(2, 475, 474), state(2, 475, 474), state(390, 390)});
    poll({state(2, 475, 474), state(2, 475, 474), state(400, 400)});
    CHECK_FALSE(damage());
  }

  TEST_CASE_FIXTURE(Replicas, "messages removed by limits under load do not count as damage") {
    poll({state(100, 600, 501), state(100, 590, 491), state(100, 605, 506)});
    poll({state(100, 700, 601), state(100, 704, 605), state(100, 690, 591)});
    CHECK_FALSE(damage());
  }

  TEST_CASE_FIXTURE(Replicas, "a purge between the polls of two servers does not count as damage") {
    poll({state(0, 600, 601), state(600, 600), state(600, 600)});
    poll({state(5, 605, 601), state(5, 605, 601), state(5, 605, 601)});
    CHECK_FALSE(damage());
    poll({state(0, 605, 606), state(5, 605, 601), state(5, 605, 601)});
    CHECK_FALSE(damage());
  }

  TEST_CASE_FIXTURE(Replicas, "a server whose clock expires messages earlier is not damaged") {
    configure = [](auto& stream) {
      stream.config.max_age = std::chrono::hours(1);
      stream.state.first_ts =
          stream.state.first_seq == 1 ? "2026-01-01T11:00:00Z" : "2026-01-01T11:00:05Z";
    };
    time_of_servers = *base::parse_time("2026-01-01T11:30:00Z");
    poll_twice({state(600, 600), state(600, 600), state(550, 600, 51)});
    CHECK(lacking() == Lacking{{"D", 50}});
    time_of_servers = *base::parse_time("2026-01-01T12:00:00Z");
    poll_twice({state(600, 600), state(600, 600), state(550, 600, 51)});
    CHECK_FALSE(damage());
    poll_twice({state(600, 600), state(600, 600), state(550, 600)});
    CHECK(lacking() == Lacking{{"D", 50}});
  }

  TEST_CASE_FIXTURE(Replicas, "a queue is damaged only if it is missing undelivered messages") {
    for (const std::string retention : {"workqueue", "interest"}) {
      CAPTURE(retention);
      configure = [&](auto& stream) {
        stream.config.retention = retention;
        stream.consumer_detail = {
            {.name = "DUR", .delivered = {400, 400}, .ack_floor = {400, 400}, .num_pending = 200}};
      };
      poll_twice({state(200, 600, 401), state(600, 600), state(350, 600, 251)});
      CHECK_FALSE(damage());
      poll_twice({state(70, 600, 401), state(200, 600, 401), state(200, 600, 401)});
      CHECK(lacking() == Lacking{{"A", 130}});
    }
  }

  TEST_CASE_FIXTURE(Replicas, "pending messages add up only for consumers with disjoint filters") {
    const auto add_up = [&](const std::vector<std::string>& filters, const std::string& other) {
      configure = [=](auto& stream) {
        stream.config.retention = "interest";
        stream.consumer_detail = {
            {.name = "X", .config = {.filter_subjects = filters}, .num_pending = 41},
            {.name = "Y", .config = {.filter_subject = other}, .num_pending = 40}};
      };
      poll_twice({state(100, 100), state(100, 100), state(60, 100)});
      return damage().has_value();
    };
    CHECK(add_up({"a"}, "b"));
    CHECK(add_up({"a"}, "a.b"));
    CHECK_FALSE(add_up({"a.*"}, "a.b"));
    CHECK_FALSE(add_up({"a.>"}, "a.b.c"));
    CHECK_FALSE(add_up({"a"}, ""));
    CHECK_FALSE(add_up(std::vector<std::string>(300, "a"), "b"));  // too many to compare
  }

  TEST_CASE_FIXTURE(Replicas, "a replica is damaged if it stalls while its leader advances") {
    poll({state(240, 240), state(240, 240), state(78, 78)});
    poll({state(250, 250), state(249, 249), state(78, 78)});
    REQUIRE(damage());
    CHECK(damage()->truncated == std::set<std::string>{"D"});
  }

  TEST_CASE_FIXTURE(Replicas,
                    "a comparison is inconclusive if the replica counters neither match nor "
                    "contradict each other") {
    const auto unknown = [&] {
      return cluster::compare_streams(cluster.snapshot(clock.now())).unknown;
    };
    poll_twice({state(600, 600), state(600, 600), state(600, 600)});
    CHECK(unknown().empty());
    configure = [](auto& stream) { stream.config.allow_msg_ttl = true; };
    poll_twice({state(600, 600), state(600, 600), state(470, 600)});
    CHECK_FALSE(damage());
    CHECK(unknown().at("APP/ORDERS").replicas.at("D") == cluster::Verdict::unknown);
    const auto found = cluster::to_findings({.unknown = unknown()});
    CHECK(found.at(0).id == "stream-not-compared");
    CHECK(findings::blocking(found, {}).empty());
  }

  TEST_CASE("accepting dropped messages requires the stream and a sufficient message count") {
    const auto accepts = [](const std::string& entry) {
      return cluster::accepts_dropping({{entry}}, "APP/ORDERS", 20);
    };
    CHECK(accepts(findings::entry_for(cluster::dropped_messages("APP/ORDERS", "A", 20))));
    CHECK(accepts("repair-drops-messages:ORDERS/21"));
    for (const auto* entry : {"repair-drops-messages",
                              "repair-drops-messages:APP/ORDERS",
                              "repair-drops-messages:APP/ORDERS/10",
                              "repair-drops-messages:APP/LOGS/20",
                              "stream-damaged:APP/ORDERS/20"})
      CHECK_FALSE_MESSAGE(accepts(entry), entry);
  }

  TEST_CASE_FIXTURE(Replicas,
                    "damage shows when the majority is missing messages that one replica has") {
    poll_twice({state(595, 600), state(595, 600), state(600, 600)});
    CHECK(lacking() == Lacking{{"A", 5}, {"B", 5}});
    CHECK_FALSE(damage()->is_majority_full());
  }

  TEST_CASE_FIXTURE(Replicas,
                    "a truncated replica is damaged if its leader reports no lag for it") {
    poll_twice({state(600, 600), state(600, 600), state(520, 520)});
    REQUIRE(lacking() == Lacking{{"D", 80}});
    CHECK(damage()->truncated == std::set<std::string>{"D"});
    configure = [](auto& stream) {
      for (auto& peer : stream.cluster->replicas)
        peer.lag = 80;
    };
    poll_twice({state(600, 600), state(600, 600), state(520, 520)});
    CHECK_FALSE(damage());
  }
}
