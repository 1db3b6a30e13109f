// SPDX-License-Identifier: Apache-2.0
#include "gates/gate_waiter.h"

#include "cluster/temp_node_access.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;

namespace {

using End = gates::GateResult::End;

// A gate that waits for A to become healthy. The state of A is a function of time.
struct Gate {
  support::FakeCluster cluster{{"A", "B"}};
  support::FakeClock clock{support::FakeClock::Waits::jump};
  base::Time started = clock.now();
  plan::Plan plan = cluster.plan();
  playbook::Step step;
  cluster::Baseline before;
  std::stop_source stop;
  std::optional<base::Time> last_change;
  std::vector<std::string> reported;
  std::function<std::string()> find_failure;
  std::function<bool(base::nanoseconds)> healthy = [](auto) { return true; };

  explicit Gate(base::nanoseconds hold, base::nanoseconds within) {
    step.id = "A/restart-node";
    step.node = "A";
    step.gate = playbook::Gate{"node-healthy", {"healthz-ok"}, hold, within};
  }

  gates::GateResult wait(bool has_earlier_samples = false) {
    const auto samples_at = [this](base::Time time) {
      cluster.change("A", [&](auto& a) { a.healthy = healthy(time - started); });
      return cluster.snapshot(time);
    };
    gates::GateWaiter waiter(
        clock,
        [&](const cluster::Freshness&) { return samples_at(clock.now()); },
        [&](base::Time time) {
          return has_earlier_samples ? samples_at(time) : cluster::Snapshot();
        });
    return waiter.wait({.plan = plan,
                        .step = step,
                        .before = before,
                        .stop = stop.get_token(),
                        .on_results =
                            [this](const auto& results, const auto&) {
                              const auto* now = gates::all_met(results) ? "green" : "red";
                              if (reported.empty() || reported.back() != now)
                                reported.emplace_back(now);
                            },
                        .find_failure = find_failure,
                        .last_change = last_change});
  }
};

}  // namespace

TEST_SUITE("gates: waiter") {
  TEST_CASE("a gate passes when its conditions have held continuously") {
    Gate gate(10s, 1min);
    gate.healthy = [](auto passed) { return passed >= 5s; };
    const auto waited = gate.wait();
    CHECK(waited.end == End::passed);
    CHECK(waited.took == 15s);
    CHECK(gate.reported == std::vector<std::string>{"red", "green"});
  }

  TEST_CASE("a gate does not wait for its timeout if only the operator can help") {
    Gate gate(10s, 5min);
    gate.step.gate->conditions = {"loss-accepted"};
    support::FakeJetStream jetstream{
        .servers = {"A"}, .streams = {{.copies = {"A"}, .replicas = 1, .storage = "memory"}}};
    jetstream.show(gate.cluster);
    const auto waited = gate.wait();
    CHECK(waited.end == End::failed);
    CHECK(waited.took == gates::kGracePeriod);
    CHECK(waited.status(*gate.step.gate).error().risks ==
          std::vector<std::string>{"memory-only-data:APP/ORDERS"});
  }

  TEST_CASE("one bad sample restarts the stable period") {
    Gate gate(10s, 1min);
    gate.healthy = [](auto passed) { return passed != 9s; };
    const auto waited = gate.wait();
    CHECK(waited.end == End::passed);
    CHECK(waited.took == 19250ms);
    CHECK(gate.reported == std::vector<std::string>{"green", "red", "green"});
  }

  TEST_CASE("a gate that times out names the unmet condition and the node") {
    Gate gate(1s, 30s);
    gate.healthy = [](auto) { return false; };
    const auto waited = gate.wait();
    CHECK(waited.end == End::timed_out);
    CHECK(waited.took == 30s);
    const auto sentence = waited.sentence(*gate.step.gate);
    CHECK(sentence.find("timed out after 30s: A: healthz unavailable") != std::string::npos);
  }

  TEST_CASE("a gate that is met shortly before its timeout can complete its stable period") {
    Gate gate(10s, 30s);
    gate.healthy = [](auto passed) { return passed >= 29s; };
    CHECK(gate.wait().end == End::passed);
  }

  TEST_CASE("a gate that flaps past its timeout fails") {
    Gate gate(10s, 30s);
    gate.healthy = [](auto passed) { return (passed / 1s) % 5 != 0; };
    CHECK(gate.wait().end == End::timed_out);
  }

  TEST_CASE("samples from before the gate count toward its stable period") {
    Gate gate(10s, 1min);
    SUBCASE("all of them are good") {
      CHECK(gate.wait(true).took == 0s);
    }
    SUBCASE("back to a bad one") {
      gate.healthy = [](auto passed) { return passed != -4250ms; };
      CHECK(gate.wait(true).took == 6s);
    }
    SUBCASE("back to the last change") {
      gate.last_change = gate.started - 3s;
      CHECK(gate.wait(true).took == 7s);
    }
    SUBCASE("not if the present one is bad") {
      gate.healthy = [](auto passed) { return passed != 0s; };
      CHECK(gate.wait(true).took == 10125ms);
    }
  }

  TEST_CASE(
      "a temporary node that has just joined restarts the period only if it accepts clients") {
    const auto wait_with = [](const char* tag) {
      support::FakeCluster cluster({"A", "B"}, "T");
      support::FakeClock clock{support::FakeClock::Waits::jump};
      const auto joined = clock.now();
      const auto samples_at = [&](base::Time time) {
        cluster.change("T", [&](auto& temp) { temp.up = time >= joined; });
        auto snapshot = cluster.snapshot(time);
        if (auto& varz = snapshot.nodes["T"].varz) varz->tags = {tag};
        return snapshot;
      };
      playbook::Step step{.id = "A/wait", .action = "wait", .node = "A"};
      step.gate = playbook::Gate{"safe-to-stop", {"other-nodes-healthy"}, 3s, 1min};
      gates::GateWaiter waiter(
          clock, [&](const cluster::Freshness&) { return samples_at(clock.now()); }, samples_at);
      return waiter
          .wait({.plan = cluster.plan(), .step = step, .before = {}, .temp_node_expected = true})
          .took;
    };
    CHECK(wait_with(cluster::kAccessOnlyTag) == 0s);
    CHECK(wait_with(cluster::kTakesClientsTag) == 3s);
  }

  TEST_CASE("a stop request ends the wait immediately") {
    Gate gate(10s, 30s);
    gate.stop.request_stop();
    CHECK(gate.wait().end == End::canceled);
  }

  TEST_CASE("a fatal condition ends the wait with its reason") {
    Gate gate(10s, 30s);
    gate.healthy = [](auto) { return false; };
    gate.find_failure = [&] { return gate.clock.now() - gate.started < 3s ? "" : "A has ended"; };
    const auto waited = gate.wait();
    CHECK(waited.end == End::failed);
    CHECK(waited.took == 3s);
    CHECK(waited.sentence(*gate.step.gate) == "A has ended");
  }

  TEST_CASE("a gate without stable_for passes at the first good sample") {
    Gate gate(0s, 30s);
    CHECK(gate.wait().took == 0s);
  }
}
