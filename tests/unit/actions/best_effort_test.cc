// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/damaged_leaders.h"
#include "actions/jetstream/replicas.h"
#include "cluster/restart_risks.h"
#include "net/nats_connection.h"
#include "tests/support/eventually.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_jetstream.h"
#include "tests/support/fake_run.h"
#include "tests/support/server_process.h"

#include <atomic>

#include <doctest/doctest.h>

namespace {

using actions::Failures;

// Streams that A leads. The API accepts every request at once, and no leader ever changes.
struct StubbornLeaders {
  explicit StubbornLeaders(std::size_t count = 1) {
    while (jetstream.streams.size() < count)
      jetstream.streams.push_back({.name = "S" + std::to_string(jetstream.streams.size())});
    jetstream.show(cluster);
    cluster.serve();
    plan = cluster.plan();
    server.emplace(support::ServerSettings{.port = plan.find("A")->client.port});
    net::ConnectSettings settings;
    settings.servers = {net::client_url(*plan.find("A"))};
    auto opened = net::NatsConnection::open(settings);
    REQUIRE(opened);
    api = *std::move(opened);
    REQUIRE(api->subscribe("$JS.API.>", {}, [this](const net::Message& request) {
      if (request.subject.find("STEPDOWN") != std::string::npos) ++step_downs;
      CHECK(api->publish(request.reply, "{}"));
    }));
    REQUIRE(api->flush(std::chrono::seconds(20)));
    for (const auto& node : plan.nodes)
      poller.add(node);
  }

  cluster::RaftGroupView stream() {
    support::eventually("the leader has reported its stream", [&] {
      polled = poller.fetch();
      const auto groups = cluster::raft_groups(polled);
      return groups.contains("APP/S0") && groups.at("APP/S0").leader();
    });
    return cluster::raft_groups(polled).at("APP/S0");
  }

  base::Result<void> step_down(const std::string& goal) {
    cluster::StreamAccess access(plan, poller);
    return run.disruptions().step_down(context, access, stream(), "", goal);
  }

  support::FakeCluster cluster{{"A", "B", "D"}};
  support::FakeJetStream jetstream{.streams = {}};
  plan::Plan plan;
  std::optional<support::ServerProcess> server;
  std::atomic<int> step_downs = 0;
  std::unique_ptr<net::NatsConnection> api;
  base::Clock& clock = base::current_clock();
  cluster::Poller poller{clock};
  cluster::Snapshot polled;  // stream() points into it
  playbook::Step step;
  cluster::Baseline before;
  std::map<std::string, std::unique_ptr<platform::Executor>> executors;
  std::string notes;
  support::FakeRun run{plan, step};
  actions::Context context{.plan = plan,
                           .step = step,
                           .before = before,
                           .executors = executors,
                           .poller = poller,
                           .clock = clock,
                           .run = run,
                           .stop = {},
                           .run_id = "run-1",
                           .add_note = [this](const std::string& note) { notes += note; }};
};

}  // namespace

TEST_SUITE("actions: help") {
  TEST_CASE("at most 256 leaders move per second, even if the servers respond at once") {
    constexpr std::size_t kLeaders = 256;
    StubbornLeaders fixture(kLeaders);
    cluster::Snapshot now;
    cluster::RaftGroups groups;
    support::eventually("the leader has reported its streams", [&] {
      now = fixture.poller.fetch();
      groups = cluster::raft_groups(now);
      return groups.size() == kLeaders && groups.begin()->second.leader();
    });
    cluster::LeaderMoves moves;
    for (const auto& [key, group] : groups)
      moves[key] = "B";

    const auto started = fixture.clock.now();
    const auto accepted = actions::request_step_downs(fixture.context, groups, moves);
    REQUIRE(accepted);
    CHECK(*accepted == kLeaders);
    CHECK(fixture.clock.now() - started >= std::chrono::seconds(1));
  }

  TEST_CASE_FIXTURE(StubbornLeaders,
                    "a group gets a limited number of elections for one goal in one step") {
    const auto failures =
        actions::transfer_leaders(context, {{"APP/S0", "B"}}, std::chrono::hours(1));
    REQUIRE(failures);
    CHECK(failures->contains("APP/S0"));
    CHECK(step_downs == 30);

    CHECK_FALSE(step_down("B"));  // whoever asks
    CHECK(run.disruptions().end_step() == actions::Disruptions::Counts{.step_downs = {{"A", 30}}});
    CHECK(step_down("B"));
    CHECK(step_downs == 31);
  }

  TEST_CASE_FIXTURE(StubbornLeaders,
                    "elections that leave a group leaderless end, except for a new goal") {
    auto leaderless = stream();
    leaderless.replicas.clear();
    REQUIRE(step_down("B"));
    run.disruptions().observe(leaderless, clock.now() + std::chrono::seconds(2));
    REQUIRE(step_down("B"));
    run.disruptions().observe(leaderless, clock.now() + std::chrono::seconds(9));
    const auto refused = step_down("B");
    REQUIRE_FALSE(refused);
    CHECK(refused.error().what == "elections keep failing to produce a leader");
    CHECK(step_downs == 2);
    CHECK(step_down("D"));
  }

  TEST_CASE_FIXTURE(StubbornLeaders, "a damaged stream gets elections only for an intact replica") {
    plan.policy.accept.add(cluster::kStreamDamaged.id);
    CHECK(step_down(""));

    jetstream.streams.front().ends_at = {{"D", 90}};
    support::eventually("the damage shows", [&] {
      jetstream.now += std::chrono::seconds(10);
      jetstream.show(cluster);
      const auto group = stream();
      return actions::accepted_damage(context, polled, cluster::raft_groups(polled), group)
          .has_value();
    });
    CHECK_FALSE(step_down(""));
    CHECK_FALSE(step_down("D"));
    CHECK(step_downs == 1);
    CHECK(step_down("B"));
  }

  TEST_CASE_FIXTURE(StubbornLeaders, "a group that has the wanted leader gets no election") {
    CHECK(actions::transfer_leaders(context, {{"APP/S0", "A"}})->empty());
    CHECK(step_downs == 0);
  }

  TEST_CASE_FIXTURE(StubbornLeaders, "the deadline ends the elections") {
    context.deadline = clock.now() + std::chrono::seconds(1);
    const auto failures = actions::transfer_leaders(context, {{"APP/S0", "B"}});
    REQUIRE_FALSE(failures);
    CHECK(failures.error().code == base::ErrorCode::canceled);
    CHECK(step_downs < 10);
  }

  TEST_CASE_FIXTURE(StubbornLeaders,
                    "a failed best-effort task is undone, and blocks until its risk is accepted") {
    actions::GroupKeys undone;
    const actions::BestEffortTask task{
        .failure = "task failed",
        .attempt = []() -> base::Result<Failures> {
          return Failures{{"APP/S0", "no room"}, {"APP/DELETED", "not found"}};
        },
        .undo =
            [&](const actions::GroupKeys& keys) {
              undone = keys;
              return base::Result<void>();
            },
        .risk =
            [](const cluster::RaftGroupView& group, const std::string& reason) {
              return cluster::kStreamOffline.at(group.path(), reason);
            }};
    const auto refused = actions::run_best_effort(context, task);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().risks == std::vector<std::string>{"stream-offline:APP/S0"});
    CHECK(undone.contains("APP/S0"));
    plan.policy.accept.add("stream-offline");
    CHECK(actions::run_best_effort(context, task));
  }

  TEST_CASE_FIXTURE(StubbornLeaders, "a best-effort task without a risk never fails its step") {
    const auto fail = []() -> base::Result<Failures> {
      return base::Error(base::ErrorCode::timeout, "no response");
    };
    CHECK(actions::run_best_effort(context, {.failure = "task failed", .attempt = fail}));
    CHECK(notes == "task failed: no response");
  }
}
