// SPDX-License-Identifier: Apache-2.0
#include "probe/probe_connection.h"
#include "rehearsal/client_model.h"
#include "rehearsal/host_capacity.h"
#include "rehearsal/port_block.h"
#include "rehearsal/result_tables.h"
#include "tests/support/own_network.h"

#include <doctest/doctest.h>

using namespace std::chrono_literals;
using rehearsal::ClientCounts;
using rehearsal::ClientType;
using rehearsal::PortBlock;
using Rows = std::vector<std::vector<std::string>>;

TEST_SUITE_BEGIN("rehearsal: parts");

TEST_CASE("clients are counted by their subscriptions, without those of natsctl") {
  const nats::SubInfo inbox{.subject = "_INBOX.x.*"};
  const nats::SubInfo queue{.subject = "jobs", .qgroup = "workers"};
  const auto client = [](std::vector<nats::SubInfo> subscriptions) {
    return nats::ConnInfo{
        .out_msgs = 100, .out_bytes = 5000, .subscriptions_list_detail = std::move(subscriptions)};
  };
  const auto model = rehearsal::count_clients({client({inbox, queue}),
                                               client({queue}),
                                               client({{.subject = "news"}, inbox}),
                                               client({inbox}),
                                               client({}),
                                               {.name = probe::kPlainName}},
                                              base::WallTime(10s));
  CHECK(model[ClientType::queue_member] == ClientCounts{2, 20});
  CHECK(model[ClientType::subscriber] == ClientCounts{1, 10});
  CHECK(model[ClientType::requester] == ClientCounts{1, 10});
  CHECK(model[ClientType::publisher] == ClientCounts{1, 0});
  CHECK(model.queue_groups == 1);
  CHECK(model.message_bytes == 50);
}

TEST_CASE("losses and unanswered time belong to the step in which the message was sent") {
  probe::StepLedger ledger;
  const base::Time start;
  const auto subscriber = ledger.add_receiver("subscribers");
  const auto requester = ledger.add_receiver("requesters");
  ledger.sent(subscriber, 0, start);  // before the run
  ledger.begin_step("A/lame-duck");
  ledger.sent(subscriber, 1, start + 1s);
  ledger.begin_step("A/start-node");
  ledger.sent(subscriber, 2, start + 3s);
  ledger.received(subscriber, 2, start + 3s);
  ledger.received(subscriber, 2, start + 9s);
  CHECK_FALSE(ledger.is_waiting());
  ledger.sent(requester, 1, start + 4s);
  CHECK(ledger.is_waiting());
  CHECK(rehearsal::traffic_table(ledger.result(start + 10s)).rows ==
        Rows{{"A/lame-duck", "subscribers", "1", "1", "2s"},
             {"A/start-node", "requesters", "1", "1", "6s"},
             {"all steps", "requesters", "1", "1", "6s"},
             {"all steps", "subscribers", "2", "1", "2s"}});
}

TEST_CASE("measurements stand between the forecasts for the sandbox and for production") {
  playbook::Forecast sandbox;
  sandbox.rows = {{.step = "A/lame-duck", .takes = 2s, .drained = "A"},
                  {.step = "A/start-node", .takes = 1s},
                  {.step = "verify", .takes = 1s}};
  sandbox.after = {{"A", 10}};
  auto production = sandbox;
  production.rows.front().takes = 20s;
  production.after = {{"A", 100}};
  output::RunResult measured;
  measured.steps = {{.id = "A/lame-duck", .took = 2200ms}, {.id = "verify", .took = 1s}};
  plan::ClusterView at_end;
  at_end.nodes["A"].reachable = true;
  at_end.nodes["A"].clients = 9;
  CHECK(rehearsal::forecast_table(sandbox, measured, at_end, production).rows ==
        Rows{{"A/lame-duck", "2.0s", "2.2s", "20.0s"},
             {"all steps of A", "3.0s", "2.2s", "21.0s"},
             {"all steps", "4.0s", "3.2s", "22.0s"},
             {"clients of A at the end", "10", "9", "100"}});
}

TEST_CASE("too little disk space, memory or open files for a sandbox are reported with a remedy") {
  const rehearsal::SandboxSize size{.servers = 100, .clients = 5000};
  const rehearsal::HostCapacity host{"/tmp", 1ULL << 40U, 4ULL << 30U, 100'000};
  CHECK(*rehearsal::sandboxes_that_fit(size, host) == 1);
  const auto error_without = [&](std::uint64_t rehearsal::HostCapacity::*resource) {
    auto small = host;
    small.*resource = 1024;
    const auto fit = rehearsal::sandboxes_that_fit(size, small);
    return fit ? "" : fit.error().what;
  };
  CHECK(error_without(&rehearsal::HostCapacity::free_bytes).ends_with("--data"));
  CHECK(error_without(&rehearsal::HostCapacity::memory_bytes).starts_with("memory:"));
  CHECK(error_without(&rehearsal::HostCapacity::open_files).starts_with("open files:"));
}

TEST_CASE("sandboxes get different ports although no server listens yet, or a clear error") {
  const auto first = PortBlock::reserve(1);
  const auto second = PortBlock::reserve(1);
  REQUIRE((first && second));
  CHECK(std::abs(first->front()[0] - second->front()[0]) >= PortBlock::kSize);
  // In a network of its own, because it takes all ports for a moment.
  support::in_own_network([] {
    const auto too_many = PortBlock::reserve(2000);
    REQUIRE_FALSE(too_many);
    CHECK(too_many.error().what.starts_with("ports 25000 to 32767: free ports for only"));
  });
}

TEST_SUITE_END();
