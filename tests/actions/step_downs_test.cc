// SPDX-License-Identifier: Apache-2.0
#include "actions/common/replicas.h"
#include "net/nats_connection.h"
#include "tests/support/fake_cluster.h"
#include "tests/support/fake_jetstream.h"
#include "tests/support/server_process.h"

#include <doctest/doctest.h>

TEST_SUITE("actions: step-downs") {
  TEST_CASE("at most 256 leaders move per second, even if the servers respond at once") {
    constexpr std::size_t kLeaders = 256;
    support::FakeCluster cluster({"A", "B", "D"});
    support::FakeJetStream jetstream{.streams = {}};
    while (jetstream.streams.size() < kLeaders)
      jetstream.streams.push_back({.name = std::to_string(jetstream.streams.size())});
    jetstream.show(cluster);
    cluster.serve();
    const auto plan = cluster.plan();

    const support::ServerProcess server({.port = plan.find("A")->client.port});
    net::ConnectSettings settings;
    settings.servers = {net::client_url(*plan.find("A"))};
    const auto opened = net::NatsConnection::open(settings);
    REQUIRE(opened);
    auto& api = **opened;
    REQUIRE(api.subscribe("$JS.API.>", {}, [&api](const net::Message& request) {
      CHECK(api.publish(request.reply, "{}"));
    }));
    REQUIRE(api.flush(std::chrono::seconds(20)));

    auto& clock = base::real_clock();
    cluster::Poller poller(clock);
    poller.add(*plan.find("A"));
    const playbook::Step step;
    const cluster::Baseline before;
    std::map<std::string, std::unique_ptr<platform::Executor>> executors;
    const actions::Context context{.plan = plan,
                                   .step = step,
                                   .before = before,
                                   .executors = executors,
                                   .poller = poller,
                                   .clock = clock,
                                   .stop = {},
                                   .run_id = "run-1"};
    const auto now = poller.poll_now();
    const auto groups = cluster::raft_groups(now);
    cluster::LeaderMoves moves;
    for (const auto& [key, group] : groups)
      moves[key] = "B";

    const auto started = clock.now();
    const auto accepted = actions::request_step_downs(context, groups, moves);
    REQUIRE(accepted);
    CHECK(*accepted == kLeaders);
    CHECK(clock.now() - started >= std::chrono::seconds(1));
  }
}
