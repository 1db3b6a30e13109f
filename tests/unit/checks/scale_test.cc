// SPDX-License-Identifier: Apache-2.0

// What natsctl computes during a run grows linearly with what the servers report. The tests compare
// the CPU time of their thread at two sizes, so the load of the host hardly matters.
#include "actions/jetstream/scaled_group.h"
#include "cluster/leader_moves.h"
#include "cluster/snapshot_summary.h"
#include "gates/conditions.h"
#include "playbook/playbook_reader.h"
#include "playbook/preview.h"
#include "run/baseline.h"
#include "tests/support/fake_jetstream.h"
#include "tests/unit/checks/check_fixture.h"

#include <ctime>
#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <malloc.h>

namespace {

// CPU time in seconds by stage, and the bytes that are allocated at the end.
using Costs = std::map<std::string, double>;

double thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
}

// The allocator of a sanitizer reports nothing.
double allocated_bytes() {
  const auto heap = ::mallinfo2();
  return static_cast<double>(heap.uordblks + heap.hblkhd);
}

void time_stage(Costs& costs, const std::string& stage, const std::function<void()>& work) {
  const auto start = thread_cpu_time();
  work();
  costs[stage] = thread_cpu_time() - start;
}

// Runs what a member's upgrade computes from a snapshot. Returns whether the gates have passed.
bool measure_run(Costs& costs, const plan::Plan& plan, const cluster::Snapshot& now) {
  const auto empty_heap = allocated_bytes();
  base::Problems problems;
  const auto playbook = *playbook::load_playbook("upgrade", gates::condition_words(), problems);
  time_stage(costs, "steps and forecast", [&] {
    CHECK(
        playbook::make_preview(plan, playbook, cluster::observe(plan, now)).forecast.total.count() >
        0);
  });
  const auto& node = plan.nodes.front().name;
  cluster::Baseline before;
  time_stage(costs, "baseline", [&] {
    const auto text = run::to_json({{node, cluster::node_baseline(node, now)}}).dump();
    before = run::baseline_from_json(*base::Json::parse(text));
  });
  const playbook::Step step{.id = node + "/wait", .action = "wait", .node = node};
  const gates::GateContext context{plan, step, now, before, now.nodes.at(node).taken};
  bool has_passed = true;
  time_stage(costs, "gates", [&] {
    has_passed = gates::all_met(gates::evaluate({"full-mesh", "route-pools-complete"}, context));
    for (const auto* gate : {"safe-to-stop", "jetstream-healthy"})
      has_passed = gates::all_met(gates::evaluate(playbook.gates.at(gate).conditions, context)) &&
                   has_passed;
  });
  costs["memory"] = allocated_bytes() - empty_heap;
  return has_passed;
}

void measure_groups(Costs& costs, const cluster::Snapshot& now) {
  time_stage(costs, "leaders and replicas", [&] {
    const auto groups = cluster::raft_groups(now);
    std::vector<const cluster::RaftGroupView*> all;
    actions::ScaledGroups scaled;
    for (const auto& [key, group] : groups) {
      all.push_back(&group);
      if (group.expected_replicas() == 1) scaled[key].group = group;
    }
    CHECK_FALSE(cluster::moves_before_stop(now, groups, "A", {"B"}).empty());
    CHECK_FALSE(cluster::moves_to_balance(now, all).empty());
    CHECK(actions::scaled_groups_from_json(actions::scaled_groups_to_json(scaled)).size() ==
          scaled.size());
  });
}

// The worst case: one stream has all consumers. Every second one has a single replica, which is a
// finding, and the followers of the others are a little behind. All have a pull request.
Costs costs_of_consumers(int count) {
  CheckFixture fixture;
  fixture.plan.policy.jetstream.keep_online.emplace();
  fixture.plan.policy.accept.add("jetstream-api-offline");
  support::FakeJetStream jetstream{.servers = {"A", "B"},
                                   .peers = {"A", "B"},
                                   .streams = {{.copies = {"A", "B"}, .replicas = 2}}};
  for (int i = 0; i < count; ++i)
    jetstream.streams[0].consumers.push_back(
        {.name = fmt::format("device-{}", i), .leader = "A", .replicas = i % 2});
  jetstream.show(fixture.cluster, [](const std::string&, nats::Jsz& jsz) {
    for (auto& consumer : jsz.account_details[0].stream_detail[0].consumer_detail) {
      consumer.num_waiting = 1;
      for (auto& peer : consumer.cluster->replicas)
        peer.lag = 1;
    }
  });
  Costs costs;
  const auto response = jetstream.reported_by("A").to_json().dump();
  time_stage(costs, "parsing", [&] {
    auto jsz = *nats::Jsz::from_json(*base::Json::parse(response));
    cluster::sort_by_name(jsz);
  });
  time_stage(costs, "checks", [&] {
    CHECK(std::ssize(findings::with_id(fixture.findings(), "stream-offline")) >= count / 2);
  });
  const auto now = fixture.cluster.snapshot(fixture.clock.now());
  CHECK_FALSE(measure_run(costs, fixture.plan, now));
  measure_groups(costs, now);
  return costs;
}

// A full mesh. Each server leads a stream with three replicas and ten consumers.
Costs costs_of_nodes(std::size_t count) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < count; ++i)
    names.push_back(fmt::format("n{:03}", i));
  support::FakeCluster cluster(names);
  support::FakeJetStream jetstream{
      .servers = names, .peers = names, .meta_leader = names[0], .streams = {}};
  for (std::size_t i = 0; i < count; ++i) {
    jetstream.streams.push_back(
        {.name = names[i],
         .copies = {names[i], names[(i + 1) % count], names[(i + 2) % count]},
         .leader = names[i]});
    for (int consumer = 0; consumer < 10; ++consumer)
      jetstream.streams.back().consumers.push_back({.name = std::to_string(consumer)});
  }
  jetstream.show(cluster);
  Costs costs;
  CHECK(measure_run(costs, cluster.plan(), cluster.snapshot(base::Time())));
  return costs;
}

// A larger size misses more caches and has deeper trees, and a very short time is imprecise.
void check_linear(const Costs& small, const Costs& large, double growth) {
  constexpr double kTolerance = 3;
  constexpr double kMinSeconds = 0.005;
  for (const auto& [stage, cost] : large) {
    fmt::print("{}: {:.3f}, then {:.3f}\n", stage, small.at(stage), cost);
    CAPTURE(stage);
    CHECK(cost <= std::max(small.at(stage), kMinSeconds) * growth * kTolerance);
  }
}

}  // namespace

TEST_SUITE("checks: scale") {
  TEST_CASE("time and memory grow linearly up to 20000 consumers") {
    check_linear(costs_of_consumers(1'000), costs_of_consumers(20'000), 20);
  }

  TEST_CASE("time and memory grow linearly up to 100000 consumers" * doctest::skip()) {
    check_linear(costs_of_consumers(5'000), costs_of_consumers(100'000), 20);
  }

  // The servers report the routes between all pairs, which are 16 times as many.
  TEST_CASE("time and memory grow linearly with the routes up to 100 nodes") {
    check_linear(costs_of_nodes(25), costs_of_nodes(100), 16);
  }
}
