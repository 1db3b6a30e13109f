// SPDX-License-Identifier: Apache-2.0

// `make bench SUITE=devices` and `SUITE=accounts`: the cost of upgrading a large cluster, by hand and
// with natsctl. Each case prints a table, and fails if natsctl misses a target. docs/benchmarks.md
// lists the environment variables.
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/support/ports.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/bench/crowd.h"
#include "tests/system/e2e/bench/server_costs.h"
#include "tests/system/e2e/bench/versions.h"
#include "tests/system/e2e/procedures.h"

#include <cmath>
#include <csignal>
#include <list>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/resource.h>

namespace {

using e2e::Crowd;

struct Shape {
  std::string name;
  Crowd::Kind kind = Crowd::Kind::devices;
  unsigned size = 0;
  unsigned leaf_nodes = 0;

  unsigned tenants() const { return kind == Crowd::Kind::tenants ? size : 0; }
};

struct Measurement {
  double seconds = 0;
  double forecast = 0;
  e2e::ServerCosts servers;
  e2e::CrowdResult clients;
};

// Limits for the ratios to the manual procedure. 0 means no limit.
struct Limits {
  double seconds = 0;
  double cpu = 0;
  double memory = 0;
  double reconnects = 0;
  double failed_publishes = 0;
};

void call_api(support::Wire& client, const std::string& subject, const std::string& body) {
  support::eventually(subject + " succeeds", [&] {
    client.send(fmt::format("PUB {} reply {}\r\n{}", subject, body.size(), body));
    try {
      // A request is dropped if it overtakes the subscription of a new stream.
      auto line = client.next(std::chrono::milliseconds(500));
      while (line && !line->starts_with("MSG reply"))
        line = client.next(std::chrono::milliseconds(500));
      return line && client.line().find("\"error\"") == std::string::npos;
    } catch (const support::WireError&) {
      return false;
    }
  });
}

// Each tenant has an R1 stream with a durable consumer, and every other one also has an R1 bucket.
void create_streams(int port, unsigned tenant) {
  auto client = support::Wire::client(
      port, fmt::format(R"({{"verbose":false,"user":"tenant{}","pass":"app"}})", tenant));
  client.send("SUB reply 1");
  call_api(client, "$JS.API.STREAM.CREATE.EVENTS", R"({"name":"EVENTS"})");
  call_api(
      client,
      "$JS.API.CONSUMER.DURABLE.CREATE.EVENTS.worker",
      R"({"stream_name":"EVENTS","config":{"durable_name":"worker","ack_policy":"explicit"}})");
  for (int i = 0; i < 20; ++i)
    call_api(client, "EVENTS", std::string(200, 'x'));
  if (tenant % 2 == 0) return;
  call_api(client,
           "$JS.API.STREAM.CREATE.KV_settings",
           R"({"name":"KV_settings","subjects":["$KV.settings.>"],"max_msgs_per_subject":1,)"
           R"("discard":"new","allow_direct":true})");
  call_api(client, "$KV.settings.theme", "dark");
}

e2e::Trial trial_for(const Shape& shape, e2e::Procedure procedure) {
  e2e::Trial trial{.procedure = procedure,
                   .from = e2e::release_from("FROM", "2.10").version,
                   .to = e2e::release_from("TO", "newest").version,
                   // natsctl reaches the tenants' streams through the temporary node.
                   .temp_node = shape.tenants() > 0 ? "auto" : "never",
                   .jetstream = true};
  if (procedure == e2e::Procedure::natsctl)
    trial.stable_for = std::chrono::seconds(3);  // its default
  trial.accounts = e2e::tenant_accounts(shape.tenants());
  if (shape.leaf_nodes > 0)
    std::generate_n(std::back_inserter(trial.leaf_ports), trial.nodes, support::free_port);
  return trial;
}

std::list<support::ServerProcess> start_leaf_nodes(const e2e::Trial& trial, unsigned count) {
  std::string urls;
  for (const int port : trial.leaf_ports)
    urls += fmt::format("'nats://app:app@127.0.0.1:{}', ", port);
  std::list<support::ServerProcess> servers;
  while (servers.size() < count) {
    servers.emplace_back(support::ServerSettings{
        .release = support::Release::real(trial.from),
        .name = fmt::format("site{}", servers.size()),
        .config =
            "leafnodes { remotes: [{ deny_exports: ['commands.>'], urls: [" + urls + "] }] }"});
  }
  return servers;
}

void upgrade_with_natsctl(const e2e::Testbed& testbed, const std::string& name) {
  const auto done =
      testbed.start_natsctl({"upgrade", testbed.plan(), "--yes", "--accept", "stream-offline"})
          ->wait(std::chrono::minutes(20));
  const base::fs::path kept = support::in_build("bench-" + name);
  base::fs::remove_all(kept);
  base::fs::create_directory(kept);
  if (!testbed.newest_run().empty()) base::fs::copy(testbed.newest_run(), kept);
  REQUIRE(base::write_file(kept / "output.txt", done.text));
  fmt::print("natsctl's output, log and journal are in {}.\n", kept.string());
  REQUIRE_MESSAGE(!testbed.newest_run().empty(), done.text);
  CHECK(done.exit_code == 0);
}

Measurement measure(const Shape& shape, e2e::Procedure procedure) {
  const auto trial = trial_for(shape, procedure);
  const e2e::TrialCluster cluster(trial);
  const auto& testbed = cluster.testbed();
  testbed.wait_for_stable_meta_group();
  std::vector<int> ports;
  for (const auto& node : cluster.members())
    ports.push_back(testbed.client_port(node));
  for (unsigned i = 0; i < shape.tenants(); ++i)
    create_streams(ports[i % ports.size()], i);
  const auto leaf_nodes = start_leaf_nodes(trial, shape.leaf_nodes);
  Crowd crowd(shape.kind, shape.size, ports);

  Measurement run;
  e2e::ServerCostMeter meter(testbed, cluster.members());
  const auto start = std::chrono::steady_clock::now();
  if (procedure == e2e::Procedure::natsctl) {
    upgrade_with_natsctl(testbed, shape.name);
    run.forecast = cluster.forecast();
  } else {
    cluster.upgrade();
  }
  run.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  run.servers = meter.stop();
  run.clients = crowd.finish();
  cluster.kill();
  fmt::print("{} to {} took {:.0f} s, with {} publishes.\n",
             trial.from,
             trial.to,
             run.seconds,
             run.clients.publishes);
  std::fflush(stdout);
  return run;
}

int most_clients(const Measurement& run) {
  int most = 0;
  for (const auto& [port, count] : run.clients.clients_by_port)
    most = std::max(most, count);
  return most;
}

void compare(const Shape& shape, const Limits& limits) {
  static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  REQUIRE_MESSAGE(files.rlim_max > shape.size + 100,
                  "raise the limit on open files, or lower SIZE");
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  const auto manual = measure(shape, e2e::Procedure::documented);
  const auto natsctl = measure(shape, e2e::Procedure::natsctl);

  bool meets_targets = true;
  const auto target = [&](bool is_met, double limit) {
    meets_targets &= is_met;
    return fmt::format("at most {}: {}", limit, is_met ? "met" : "**missed**");
  };
  const auto row = [&](const char* name, double by_hand, double measured, double limit) {
    fmt::print("| {} | {:.1f} | {:.1f} | {} | {} |\n",
               name,
               by_hand,
               measured,
               by_hand > 0 ? fmt::format("{:.2f}", measured / by_hand) : "",
               limit > 0 ? target(measured <= by_hand * limit, limit) : "");
  };
  fmt::print("\n| {} {} | by hand | natsctl | ratio | target |\n|---|--:|--:|--:|---|\n",
             shape.size,
             shape.name);
  row("seconds", manual.seconds, natsctl.seconds, limits.seconds);
  row("CPU seconds of all servers", manual.servers.total, natsctl.servers.total, limits.cpu);
  row("peak memory of a server, MiB",
      manual.servers.peak_mib,
      natsctl.servers.peak_mib,
      limits.memory);
  row("peak reconnects per second",
      manual.clients.peak_reconnects,
      natsctl.clients.peak_reconnects,
      limits.reconnects);
  row("failed publishes",
      manual.clients.failed_publishes,
      natsctl.clients.failed_publishes,
      limits.failed_publishes);
  row("seconds without acks, per publisher",
      manual.clients.time_without_acks.count(),
      natsctl.clients.time_without_acks.count(),
      0);
  const auto balanced = std::ceil(1.2 * shape.size / 3);
  fmt::print("| most clients on a server at the end | {} | {} | | {} |\n",
             most_clients(manual),
             most_clients(natsctl),
             shape.kind == Crowd::Kind::devices
                 ? target(most_clients(natsctl) <= balanced, balanced)
                 : "");
  const auto error =
      std::max(natsctl.forecast / natsctl.seconds, natsctl.seconds / natsctl.forecast);
  fmt::print("| forecast in seconds, and its error factor | | {:.1f} | {:.2f} | {} |\n\n",
             natsctl.forecast,
             error,
             target(error <= 1.5, 1.5));
  CHECK(meets_targets);
}

}  // namespace

TEST_CASE("devices") {
  compare({"devices",
           Crowd::Kind::devices,
           support::number_from("SIZE", 10'000),
           support::number_from("LEAFS", 10)},
          {.seconds = 1.15, .cpu = 2, .memory = 1.25, .reconnects = 1.1});
}

TEST_CASE("accounts") {
  compare({"accounts", Crowd::Kind::tenants, support::number_from("SIZE", 300)},
          {.seconds = 1.25, .cpu = 3, .memory = 2, .failed_publishes = 0.1});
}
