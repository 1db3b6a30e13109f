// SPDX-License-Identifier: Apache-2.0
#include "gates/recovery_watch.h"

#include "canary/locked_out.h"
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;
using namespace std::chrono_literals;

namespace {

// D has restarted, and lacks half of ORDERS.
struct Rejoining : JetStreamFixture {
  gates::RecoveryWatch watch;
  int progress = 0;  // the number of polls that showed progress
  std::function<void(nats::Jsz&)> as_leader = [](nats::Jsz& jsz) {
    support::stream_peer(jsz, "ORDERS", "D").active = 1min;
  };

  Rejoining()
      : JetStreamFixture({FakeStream{.ends_at = {{"D", 50}}}, FakeStream{.name = "BUSY"}}) {}

  gates::Lag pass(int seconds, const std::function<void()>& each_second = [] {}) {
    gates::Lag lag;
    for (int i = 0; i <= seconds; ++i) {
      clock.advance(1s);
      each_second();
      show([&](const std::string& node, nats::Jsz& jsz) {
        if (node == "A") as_leader(jsz);
      });
      const auto seen = now();
      if (watch.observe({plan, step, seen, before, clock.now()})) ++progress;
      lag = watch.lag_of("D");
    }
    return lag;
  }
};

}  // namespace

TEST_SUITE("gates: rejoining") {
  TEST_CASE_FIXTURE(Rejoining, "a cut-off replica is stuck, even if other streams make progress") {
    auto& busy = jetstream.streams.back();
    const auto lag = pass(45, [&] { busy.messages = ++busy.last; });
    CHECK(lag.describe() == "D cannot rejoin stream APP/ORDERS, and has made no progress for 45s");
    CHECK(lag.cannot_rejoin());
    CHECK(progress == 0);
    CHECK(lag.is_only_cut_off);
    CHECK(lag.streams == std::set<std::string>{"APP/ORDERS"});
  }

  TEST_CASE_FIXTURE(Rejoining, "a server that catches up slowly lags, and is not stuck") {
    as_leader = [](nats::Jsz& jsz) { support::stream_peer(jsz, "ORDERS", "D").current = false; };
    const auto lag = pass(45, [&] { ++stream().ends_at["D"]; });
    CHECK(lag.names.size() == 1);
    CHECK_FALSE(lag.is_stuck());
    CHECK(progress > 40);
  }

  TEST_CASE_FIXTURE(Rejoining, "a stalled replica that answers heartbeats may still rejoin") {
    as_leader = [](nats::Jsz& jsz) { support::stream_peer(jsz, "ORDERS", "D").current = false; };
    const auto lag = pass(60);
    CHECK(lag.is_stuck());
    CHECK_FALSE(lag.cannot_rejoin());
  }

  TEST_CASE_FIXTURE(Rejoining,
                    "a catch-up that keeps restarting counts as neither progress nor a stall") {
    const auto copy_and_reset = [&] {
      stream().ends_at["D"] = 50 + (stream().ends_at["D"] + 1) % 10;
    };
    pass(20, copy_and_reset);
    progress = 0;
    CHECK_FALSE(pass(60, copy_and_reset).is_stuck());
    CHECK(progress == 0);
  }

  TEST_CASE_FIXTURE(Rejoining, "brief lag is neither reported nor counted as progress") {
    CHECK(pass(1).names.empty());
    stream().ends_at.clear();
    as_leader = [](nats::Jsz&) {};
    pass(1);
    CHECK(progress == 0);
  }

  TEST_CASE_FIXTURE(Rejoining, "a replica with every message lags if its leader cannot reach it") {
    stream().ends_at.clear();
    CHECK(pass(30).cannot_rejoin());
  }

  TEST_CASE_FIXTURE(Rejoining, "a catch-up is described with its rate while it makes progress") {
    std::uint64_t missing_bytes = 0;
    std::string expected = "1 replica left";
    SUBCASE("the size is unknown") {}
    SUBCASE("the size is known") {
      missing_bytes = 510;
      expected = "100 B of 500 B at 10 B/s, about 40s left";
    }
    as_leader = [&](nats::Jsz& jsz) {
      jsz.account_details[0].stream_detail[0].state.bytes = missing_bytes;
    };
    pass(10, [&] {
      ++stream().ends_at["D"];
      if (missing_bytes > 0) missing_bytes -= 10;
    });
    CHECK(watch.describe() == "D is catching up: " + expected);
    pass(20);
    CHECK(watch.describe() == "");
  }

  TEST_CASE_FIXTURE(
      Rejoining,
      "lag is ignored if another server is down or the stream is accepted as unhealthy") {
    SUBCASE("another server is down") {
      cluster.change("B", [](auto& b) { b.up = false; });
    }
    SUBCASE("the stream is accepted as unhealthy") {
      plan.policy.accept.add("stream-unhealthy:ORDERS");
    }
    const auto lag = pass(60);
    CHECK(lag.names.empty());
    CHECK_FALSE(lag.is_stuck());
  }

  TEST_CASE_FIXTURE(Rejoining, "a stream in memory and the meta group must keep their quorum") {
    SUBCASE("memory") {
      stream().storage = "memory";
    }
    SUBCASE("meta group") {
      stream().ends_at.clear();
      as_leader = [](nats::Jsz& jsz) { support::meta_peer(jsz, "D").offline = true; };
    }
    const auto lag = pass(30);
    CHECK(lag.is_stuck());
    CHECK_FALSE(lag.is_only_cut_off);
  }

  TEST_CASE_FIXTURE(JetStreamFixture,
                    "a single rejected leaf node is significant if the old version accepts it") {
    cluster.change("D", [](auto& d) {
      d.restart("2.10.29");
      d.auth_results.rejected = {{"edge (10.0.0.7)", "edge"}};
    });
    auto seen = now();
    seen.nodes.at("A").leafz = nats::Leafz{.leafs = {{.name = "edge"}}};
    before["A"] = cluster::node_baseline("A", seen);
    CHECK(canary::find_locked_out(before, seen, "D").is_significant());
    SUBCASE("it has gone away") {
      seen.nodes.at("A").leafz.reset();
    }
    SUBCASE("the old release rejects it, too") {
      seen.nodes.at("B").auth_results = seen.nodes.at("D").auth_results;
    }
    CHECK_FALSE(canary::find_locked_out(before, seen, "D").is_significant());
  }
}
