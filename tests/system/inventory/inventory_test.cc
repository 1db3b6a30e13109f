// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/raft_groups.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/system/inventory/tenant_cluster.h"

#include <algorithm>
#include <array>
#include <random>
#include <set>

#include <doctest/doctest.h>
#include <fmt/core.h>

// Compares natsctl's inventory with what each account's own user gets from the JetStream API, on
// every nats-server in $NATS_SERVERS. SEED selects the clusters.
namespace {

using base::Json;
using inventory::TenantClient;
using inventory::TenantCluster;
using Assets = std::set<std::string>;  // "ACCOUNT_ID STREAM CONSUMER"

// The sizes lie on both sides of natsctl's page of 256 accounts, and the API's pages of 256 and
// 1,024 entries.
struct Shape {
  std::size_t accounts = 0;
  std::size_t streams = 0;    // of the first account
  std::size_t consumers = 0;  // of its first stream
  bool is_operator_mode = false;
  bool has_domain = false;
  bool is_monitored = false;
};

Shape draw_shape(std::mt19937& random) {
  const auto one_of = [&](const std::vector<std::size_t>& sizes) {
    return sizes[random() % sizes.size()];
  };
  return {.accounts = one_of({8, 255, 256, 257, 300, 512, 513}),
          .streams = one_of({1, 2, 257, 1022, 1025}),
          .consumers = one_of({0, 2, 257, 1024, 1025}),
          .is_operator_mode = random() % 2 == 0,
          .has_domain = random() % 2 == 0,
          .is_monitored = random() % 3 != 0};
}

std::vector<std::string> make_account_names(const Shape& shape) {
  auto names = shape.is_operator_mode
                   ? std::vector<std::string>{"prod", "prod", "prod/S0", "hub: prod", "", "a > b"}
                   : std::vector<std::string>{"prod", "PROD", "a&limit=1", "50%", "é+#"};
  while (names.size() < shape.accounts)
    names.push_back(
        fmt::format("tenant{}", shape.is_operator_mode ? names.size() / 3 : names.size()));
  return names;
}

void add_stream(TenantClient& client, const std::string& name, int replicas, const char* tag) {
  client.request("STREAM.CREATE." + name,
                 Json::object({{"name", name},
                               {"storage", "memory"},
                               {"num_replicas", replicas},
                               {"max_consumers", 10'000},  // 2.15 allows 1,000 by default
                               {"placement", Json::object({{"tags", Json::Array{tag}}})}}));
}

void add_consumers(TenantClient& client, const std::string& stream, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    const auto name = fmt::format("C{}", i);
    const auto config =
        Json::object({{"durable_name", name}, {"ack_policy", "explicit"}, {"num_replicas", 1}});
    client.request(fmt::format("CONSUMER.DURABLE.CREATE.{}.{}", stream, name),
                   Json::object({{"stream_name", stream}, {"config", config}}));
  }
}

// Every account has a stream S0. The first one also has a stream and consumers on D.
void populate(const TenantCluster& servers, const Shape& shape, std::mt19937& random) {
  const auto any_server = [&] { return std::array{"A", "B", "C"}[random() % 3]; };
  for (const auto& tenant : servers.tenants()) {
    auto client = servers.connect(tenant);
    add_stream(client, "S0", 1, any_server());
  }
  auto client = servers.connect(servers.tenants().front());
  for (std::size_t i = 1; i < shape.streams; ++i)
    add_stream(client, fmt::format("S{}", i), 1, any_server());
  add_consumers(client, "S0", shape.consumers);
  add_stream(client, "STRANDED", 1, "D");
  add_stream(client, "SHARED", 3, "shared");
  add_consumers(client, "SHARED", 12);
}

Assets read_truth(const TenantCluster& servers) {
  Assets truth;
  for (const auto& tenant : servers.tenants()) {
    auto client = servers.connect(tenant);
    for (const auto& stream : client.list("STREAM.NAMES", "streams")) {
      truth.insert(fmt::format("{} {} ", tenant.id, stream));
      for (const auto& consumer : client.list("CONSUMER.NAMES." + stream, "consumers"))
        truth.insert(fmt::format("{} {} {}", tenant.id, stream, consumer));
    }
  }
  return truth;
}

// A busy server may miss a poll, which natsctl reports as unknown.
cluster::Snapshot poll_all(cluster::Poller& poller) {
  cluster::Snapshot now;
  support::eventually("all servers report their streams", [&] {
    now = poller.fetch();
    return std::ranges::all_of(now.nodes, [](const auto& one) { return !!one.second.jetstream; });
  });
  return now;
}

Assets read_inventory(const plan::Plan& plan,
                      cluster::Poller& poller,
                      const std::string& own_account) {
  const auto now = poll_all(poller);
  Assets known;
  std::set<std::string> paths;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    known.insert(fmt::format("{} {} {}", group.account_id(), group.stream, group.consumer));
    CHECK(paths.insert(group.path()).second);
    CHECK(cluster::path_of(key) == group.path());
    CHECK(std::ssize(group.replicas) <= group.expected_replicas());
  }

  const auto& first = now.nodes.begin()->second;
  const auto orphaned = cluster::find_orphaned_streams(
      plan, poller, now, cluster::domain_of(first), cluster::Orphans::streams_and_consumers);
  const auto& accounts = first.jetstream->jsz.account_details;
  for (const auto& path : orphaned.names) {
    auto words = base::split(path, '/');
    // With a single user, natsctl does not know the name of its account.
    if (plan.auth.creds.empty()) words.insert(words.begin(), own_account);
    words.resize(3);
    const auto named = std::ranges::find(accounts, words[0], &nats::AccountDetail::name);
    const auto& id = named == accounts.end() ? words[0] : named->id;
    CHECK(known.insert(fmt::format("{} {} {}", id, words[1], words[2])).second);
  }
  return known;
}

std::string only_in(const Assets& some, const Assets& others) {
  std::vector<std::string> rest;
  std::ranges::set_difference(some, others, std::back_inserter(rest));
  return base::first_few(rest, 5);
}

void compare_with_truth(const support::Release& release, unsigned seed) {
  auto text = fmt::format("{} {}", seed, release.version);
  std::seed_seq sequence(text.begin(), text.end());
  std::mt19937 random(sequence);
  const auto shape = draw_shape(random);
  text = fmt::format("seed {} on {}: {} accounts, {} streams, {} consumers{}{}{}",
                     seed,
                     release.version,
                     shape.accounts,
                     shape.streams,
                     shape.consumers,
                     shape.is_operator_mode ? ", operator mode" : "",
                     shape.has_domain ? ", domain" : "",
                     shape.is_monitored ? "" : ", no monitoring port");
  MESSAGE(text);
  TenantCluster servers({.release = release,
                         .account_names = make_account_names(shape),
                         .is_operator_mode = shape.is_operator_mode,
                         .domain = shape.has_domain ? "hub" : ""});
  populate(servers, shape, random);
  servers.lose_last_server();
  const auto truth = read_truth(servers);

  const auto plan = servers.plan(shape.is_monitored);
  cluster::Poller poller(base::current_clock(), cluster::system_settings(plan));
  for (const auto& node : plan.nodes)
    poller.add(node);
  // Some servers choose the accounts of a page at random.
  for (int poll = 0; poll < 3; ++poll) {
    const auto known = read_inventory(plan, poller, servers.tenants().front().id);
    CHECK(only_in(truth, known) == "");
    CHECK(only_in(known, truth) == "");
  }
}

}  // namespace

TEST_CASE("natsctl knows every stream and consumer that the accounts have") {
  const auto seed = support::number_from("SEED", 1);
  const auto releases = support::Release::installed();
  REQUIRE_FALSE(releases.empty());
  for (const auto& release : releases) {
    SUBCASE(release.version.c_str()) {
      compare_with_truth(release, seed);
    }
  }
}
