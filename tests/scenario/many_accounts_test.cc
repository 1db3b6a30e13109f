// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/scenario.h"

#include <algorithm>

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

constexpr const char* kScalingVersions = "from=2.15.0 to=2.15.1";

// By this catalog, those versions can scale safely, although they stop JetStream in lame duck mode.
constexpr const char* kScalingCatalog = R"(
write rules.yaml 'format: 1\nreviewed: 2099-01-01\nseries: [{ last: 2.15.1, support: current }]\nbehaviors: { scaling-can-lose-data: "<2.15" }\nadvisories: []\nmilestones: []\nreload_keys: []\nreload_bugs: []\nincompatibilities: []'
export NATSCTL_CATALOG rules.yaml
)";

// A cluster in which each account T<n> has the R1 stream S<n>. A client that may not fail over
// makes their outage long enough for scaling.
struct Tenants : simulation::Scenario {
  explicit Tenants(int count, const std::string& options = kScalingVersions) {
    std::string accounts;
    std::string streams;
    for (int i = 0; i < count; ++i) {
      accounts +=
          fmt::format("T{0} {{ jetstream: enabled, users: [{{user: t{0}, password: pw}}] }}\\n", i);
      streams += fmt::format("stream S{0} on={1} account=T{0}\n", i, "ABC"[i % 3]);
    }
    streams += "client meter on=A lang=unknown account=T0 user=t0 password=pw\n";
    play(fmt::format("write common.conf 'accounts {{ {} }}'\ncluster A,B,C jetstream {}\n{}",
                     accounts,
                     options,
                     streams));
    if (options == kScalingVersions) play(kScalingCatalog);
  }

  auto count_scaled() {
    return std::ranges::count(world().jetstream.streams, 3, &support::FakeStream::replicas);
  }
};

struct UpgradeCost {
  std::map<std::string, int> requests;
  int connections = 0;
};

UpgradeCost upgrade_tenants(int count, const std::string& options = kScalingVersions) {
  Tenants tenants(count, options);
  tenants.play("answer y\n$ natsctl upgrade plan.yaml\nexpect exit 0\n");
  CHECK(tenants.count_scaled() == 0);
  CHECK(tenants.world().max_open_connections <= 100);
  return {tenants.world().requests, tenants.world().opened_connections};
}

}  // namespace

TEST_CASE("the number of account and subscription requests is independent of the account count") {
  const auto few = upgrade_tenants(16);
  const auto many = upgrade_tenants(32);
  CHECK(many.requests.at("accountz") == few.requests.at("accountz"));
  CHECK(many.requests.at("subsz") == few.requests.at("subsz"));
}

TEST_CASE("without a config digest, each account is inspected twice per server") {
  const auto few = upgrade_tenants(10, "from=2.10.27 to=2.10.29");
  const auto many = upgrade_tenants(20, "from=2.10.27 to=2.10.29");
  CHECK(many.requests.at("accountz") - few.requests.at("accountz") == 10 * 2 * 3);
}

TEST_CASE("system: 1,000 accounts take at most twice the requests and connections of 100") {
  const auto few = upgrade_tenants(100);
  const auto many = upgrade_tenants(1000);
  for (const auto& endpoint : many.requests) {
    CAPTURE(endpoint.first);
    CHECK(endpoint.second <= 2 * few.requests.at(endpoint.first));
  }
  CHECK(many.connections <= 2 * few.connections);
}

TEST_CASE("direct gets in many accounts are counted without a request for each") {
  Tenants tenants(30);
  for (int i = 0; i < 30; ++i)
    tenants.play(fmt::format(
        "stream KV{0} on=A account=T{0} config={{\"allow_direct\":true}}\npublish KV{0}\n", i));
  tenants.play(R"(
get KV7
$ natsctl check plan.yaml
expect finding stream-offline T7/KV7
expect output 'and 57 more are scaled to R3'
)");
  CHECK(tenants.world().requests.at("subsz") < 30);
}

TEST_CASE("a new mapping is reported among many accounts") {
  Tenants(20).play(R"(
$ natsctl check plan.yaml
expect exit 0
edit */common.conf 'T7 {' 'T7 { mappings { a: b },'
$ natsctl check plan.yaml
expect finding disruptive-config-change imports_and_mappings
)");
}

TEST_CASE("the streams beyond the scaling budget are one risk, and --keep-online overrides it") {
  Tenants(110).play(R"(
$ natsctl check plan.yaml
expect output 'and 98 more are scaled to R3 to stay online (1.9 MiB to copy)'
expect output 'too much load'
expect output 'Resolve 1 risk'
$ natsctl check plan.yaml --accept stream-offline:S2?
expect exit 0
$ natsctl check plan.yaml --keep-online all
expect exit 0
expect output 'and 108 more are scaled to R3'
$ natsctl check plan.yaml --keep-online S1,T2/*
expect output 'T1/S1, T2/S2 are scaled to R3'
$ natsctl restart plan.yaml --dry-run --keep-online none
expect finding stream-offline
expect not output 'scaled to R3'
)");
}

TEST_CASE(
    "memory streams and the busiest streams are scaled first, and a run keeps its selection") {
  Tenants tenants(110);
  tenants.play(R"(
write all-at-once.yaml '{ apiVersion: natsctl/v1, kind: Playbook, name: all-at-once, order: [meta-leader-last], steps: [preflight, stage-release, add-temp-node: { gate: temp-node-joined }, add-replicas, each-node: [wait: { gate: safe-to-stop }, step-down, activate-release, restart-node: { gate: node-healthy }, wait: { gate: jetstream-healthy }], restore-replicas, remove-temp-node: { gate: cluster-healthy }], recover: [revert-release, restart-node: { gate: node-recovered }] }'
policy 'playbook: all-at-once.yaml'
stream CACHE on=A account=T99 storage=memory messages=1
stream BUSY on=A account=T99 messages=5000
stream LATE on=C account=T99 messages=1
at cluster/add-replicas: kill
$ natsctl upgrade plan.yaml --yes --accept stream-offline,memory-only-data
publish LATE
at B/wait: kill
$ natsctl resume
)");
  CHECK(tenants.count_scaled() == 100);
  tenants.play(R"(
at C/wait: kill
$ natsctl upgrade plan.yaml --yes --accept stream-offline --state-dir state/second
expect exit 137
expect stream CACHE replicas=3
expect stream BUSY replicas=3
expect stream LATE replicas=1
)");
  CHECK(tenants.count_scaled() == 100);
  tenants.play("$ natsctl resume --state-dir state/second\nexpect exit 0\n");
  CHECK(tenants.count_scaled() == 0);
}
