// SPDX-License-Identifier: Apache-2.0

// How long a gate waits, how fresh its data is, and when it blames the change (I3, I35).

#include "base/files.h"
#include "base/log.h"
#include "gates/gate_waiter.h"
#include "tests/support/jetstream_fixture.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;
using namespace std::chrono_literals;

namespace {

// A gate for D with a timeout of one minute. Like the poller, it reuses /jsz whenever it may.
struct TimedGate : JetStreamFixture {
  using Outcome = gates::GateResult::End;

  support::FakeClock time{support::FakeClock::Waits::jump};
  const base::Time started = time.now();
  std::function<void(std::uint64_t second)> script = [](std::uint64_t) {};
  std::function<void(const std::string&, nats::Jsz&)> edit;
  base::nanoseconds jsz_interval{};
  cluster::Snapshot latest;
  int jsz_requests = 0;

  cluster::Snapshot fetch(const cluster::Freshness& freshness) {
    script(static_cast<std::uint64_t>((time.now() - started) / 1s));
    show(edit);
    auto seen = cluster.snapshot(time.now());
    const bool is_reused = jsz_requests > 0 && time.now() - cluster::jetstream_time(latest) <
                                                   freshness.max_jetstream_age;
    for (auto& [node, sample] : seen.nodes) {
      sample.jetstream_interval = jsz_interval;
      const auto* last = latest.find(node);
      if (!last) continue;
      sample.jetstream_before = is_reused ? last->jetstream_before : last->jetstream;
      if (is_reused) sample.jetstream = last->jetstream;
    }
    if (!is_reused) ++jsz_requests;
    return latest = seen;
  }

  gates::GateResult wait(std::vector<std::string> conditions, base::nanoseconds stable_for = {}) {
    step.gate = playbook::Gate{"gate", std::move(conditions), stable_for, 1min};
    return gates::GateWaiter(time, [this](const auto& freshness) { return fetch(freshness); })
        .wait({.plan = plan, .step = step, .before = before});
  }

  void recover_store(std::uint64_t streams, bool is_done = false) {
    cluster.change("D", [](auto& d) {
      d.health_error = "failed to be ready for connections after 1ms: server, route";
    });
    cluster.change("D", [&](auto& d) { d.healthy = is_done; });
    edit = [streams](const auto&, nats::Jsz& jsz) { jsz.streams = streams; };
  }

  void isolate(bool is_isolated) {
    cluster.change("D",
                   [&](auto& d) { d.cut_off = {is_isolated ? "A" : "", is_isolated ? "B" : ""}; });
  }
};

}  // namespace

TEST_SUITE("gates: progress, freshness and blame") {
  TEST_CASE_FIXTURE(TimedGate, "a gate waits past its timeout while a store is being recovered") {
    script = [&](auto second) { recover_store(second / 50, second >= 150); };
    const auto result = wait({"healthz-ok"});
    CHECK(result.status(*step.gate));
    CHECK(result.sentence(*step.gate) == "passed after 2m30s");
  }

  TEST_CASE_FIXTURE(TimedGate, "a gate waits past its timeout while a replica catches up") {
    script = [&](auto second) { stream().ends_at["D"] = second; };
    const auto result = wait({"streams-caught-up"});
    CHECK(result.end == Outcome::passed);
    CHECK(result.took == 100s);
  }

  TEST_CASE_FIXTURE(TimedGate, "the timeout counts from the last progress") {
    SUBCASE("the recovery stalls") {
      script = [&](auto second) { recover_store(second < 10 ? 1 : 2); };
    }
    SUBCASE("the recovery keeps starting over") {
      script = [&](auto second) { recover_store(1 + second / 10 % 2); };
    }
    const auto result = wait({"healthz-ok"});
    CHECK(result.took == 70s);
    CHECK(result.status(*step.gate).error().code == base::ErrorCode::timeout);
    CHECK(result.sentence(*step.gate) ==
          "no progress for 1m: D is recovering its store: 2 streams so far");
  }

  TEST_CASE_FIXTURE(TimedGate, "a gate does not pass on /jsz from the start of its stable period") {
    jsz_interval = 1h;
    script = [&](auto second) { stream().leader = second < 2 ? "A" : ""; };
    CHECK(wait({"raft-groups-have-leader"}, 5s).end == Outcome::timed_out);
  }

  TEST_CASE_FIXTURE(TimedGate, "a gate does not time out on an old /jsz") {
    jsz_interval = 1h;
    script = [&](auto second) { stream().leader = second < 2 ? "" : "A"; };
    CHECK(wait({"raft-groups-have-leader"}).end == Outcome::passed);
    CHECK(jsz_requests == 2);
  }

  TEST_CASE_FIXTURE(TimedGate, "a gate that does not depend on /jsz does not refresh it") {
    CHECK(wait({"healthz-ok"}, 5s).end == Outcome::passed);
    CHECK(jsz_requests == 1);
  }

  TEST_CASE_FIXTURE(TimedGate,
                    "reaching an old position of the leader does not count for a quorum") {
    fetch({});
    time.advance(30s);
    stream().last = stream().messages = 900;
    stream().ends_at["B"] = 100;
    edit = [](const auto& node, nats::Jsz& jsz) {
      if (node == "A") support::stream_peer(jsz, "ORDERS", "B").lag = 800;
    };
    CHECK(wait({"raft-quorum-without-node"}).end == Outcome::timed_out);
  }

  TEST_CASE("a timeout blames the change only if the fault persists and every server responds") {
    struct Row {
      std::string situation;
      void (*script)(TimedGate&, std::uint64_t second);
      bool is_blamed;
    };

    const std::vector<Row> rows = {
        {"all routes are missing", [](auto& gate, auto) { gate.isolate(true); }, true},
        {"one route is missing",
         [](TimedGate& gate, auto) {
           gate.cluster.change("D", [](auto& d) { d.cut_off = {"A"}; });
         },
         false},
        {"the routes flap", [](auto& gate, auto second) { gate.isolate(second % 4 == 0); }, true},
        {"only a leader is missing", [](auto&, auto) {}, false},
        {"a route was lost just now",
         [](auto& gate, auto second) { gate.isolate(second < 30 || second > 55); },
         false},
        {"another server hangs",
         [](TimedGate& gate, auto) {
           gate.isolate(true);
           gate.cluster.change("B", [](auto& b) { b.hangs = true; });
         },
         false},
        {"the store is being recovered",
         [](auto& gate, auto) {
           gate.isolate(true);
           gate.recover_store(1);
         },
         false}};
    for (const auto& row : rows) {
      CAPTURE(row.situation);
      TimedGate gate;
      gate.stream().leader.clear();
      gate.script = [&](auto second) { row.script(gate, second); };
      const auto result = gate.wait({"full-mesh", "raft-groups-have-leader"});
      CHECK(result.end == gates::GateResult::End::timed_out);
      CHECK(result.blames_change == row.is_blamed);
    }
  }

  TEST_CASE_FIXTURE(TimedGate, "a gate logs its unmet conditions once, with the age of the data") {
    const support::TempDir dir;
    REQUIRE(base::log::copy_to_file(dir / "natsctl.log"));
    script = [&](auto second) { isolate(second < 2); };
    wait({"healthz-ok", "full-mesh"});
    const auto log = *base::read_file(dir / "natsctl.log");
    CAPTURE(log);
    CHECK(has(log, "not met (sample age 0.0s, /jsz age 0.0s): full-mesh: D: routes to none"));
    CHECK(log.find("not met") == log.rfind("not met"));
  }

  TEST_CASE("a gate that is canceled in its stable period says what it was waiting for") {
    CHECK(gates::GateResult().sentence({"gate", {}, 10s, 1min}) ==
          "canceled: the cluster did not stay healthy for 10s");
  }
}
