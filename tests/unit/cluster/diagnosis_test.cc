// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis.h"

#include "tests/support/fake_cluster.h"
#include "tests/support/fake_jetstream.h"

#include <doctest/doctest.h>

namespace {

using cluster::Health;

// A, B and D with an R3 stream. Each test changes D, and expects no fault on its peers.
struct DiagnosisFixture {
  support::FakeCluster servers{{"A", "B", "D"}};
  support::FakeJetStream jetstream;

  DiagnosisFixture() { jetstream.show(servers); }

  cluster::Snapshot now(base::nanoseconds uptime = std::chrono::hours(1)) const {
    auto snapshot = servers.snapshot({});
    for (auto& [node, sample] : snapshot.nodes) {
      if (sample.varz) sample.varz->now = sample.varz->start + uptime;
    }
    return snapshot;
  }

  cluster::Diagnosis diagnosis(const cluster::Inspection& inspection = {}) const {
    CHECK(cluster::find_faults(now(), {"A", "B"}).empty());
    return cluster::diagnose(now(), "D", inspection);
  }

  void fail_healthz(const std::string& error) {
    servers.change("D", [&](auto& server) {
      server.healthy = false;
      server.health_error = error;
    });
  }
};

}  // namespace

TEST_SUITE("cluster: diagnosis") {
  TEST_CASE_FIXTURE(DiagnosisFixture, "a healthy server has no cause and no symptoms") {
    CHECK(diagnosis().is_healthy());
    CHECK(diagnosis().cause.empty());
    CHECK(cluster::find_symptoms(now(), diagnosis()).empty());
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "a closed port means down, unless the process is running") {
    servers.change("D", [](auto& server) { server.up = false; });
    CHECK(diagnosis().health == Health::down);
    CHECK(diagnosis({.is_running = true}).health == Health::not_responding);
    const platform::ServerExit exit{platform::ExitCause::crash, "SIGKILL"};
    CHECK(diagnosis({.is_running = false, .last_exit = exit}).cause ==
          "D is down: it crashed (SIGKILL)");
  }

  TEST_CASE_FIXTURE(DiagnosisFixture,
                    "a server out of reach is blamed only if its peers have lost it") {
    auto seen = now();
    seen.nodes["D"] = {.node = "D", .error = "no tunnel", .contact = cluster::Contact::no_access};
    const auto hidden = cluster::diagnose(seen, "D");
    CHECK(hidden.health == Health::unobserved);
    CHECK(hidden.cause == "D cannot be observed: no tunnel");
    CHECK(hidden.is_unavailable());
    CHECK_FALSE(hidden.is_at_fault());
    CHECK(cluster::diagnose(seen, "D", cluster::Inspection{.is_running = false}).health ==
          Health::down);

    for (const auto* peer : {"A", "B"}) {
      seen.nodes[peer].jetstream.reset();
      std::erase_if(seen.nodes[peer].routez->peers,
                    [](const auto& route) { return route.remote_name == "D"; });
    }
    CHECK(cluster::diagnose(seen, "D").health == Health::not_responding);
  }

  TEST_CASE("servers behind one obstacle are named together") {
    cluster::Snapshot seen;
    for (const auto* node : {"A", "B", "D"})
      seen.nodes[node] = {
          .node = node, .error = "no login", .contact = cluster::Contact::no_access};
    seen.nodes["D"].error = "no tunnel";
    const auto merged = cluster::merge_unobserved(cluster::find_faults(seen, {"A", "B", "D"}));
    REQUIRE(merged.size() == 2);
    CHECK(merged[0].cause == "A, B cannot be observed: no login");
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "nothing is claimed about the streams of a silent server") {
    jetstream.streams.front().leader = "D";
    jetstream.show(servers);
    servers.change("D", [](auto& server) { server.hangs = true; });
    CHECK(diagnosis().health == Health::not_responding);
    CHECK_FALSE(diagnosis().is_out_of_service());
    CHECK(cluster::find_symptoms(now(), diagnosis()).empty());
    CHECK(diagnosis({.is_running = false}).health == Health::down);
  }

  TEST_CASE_FIXTURE(
      DiagnosisFixture,
      "closed ports indicate a store recovery only until the server has had a route") {
    fail_healthz("failed to be ready for connections after 1ms: server, route");
    auto snapshot = now();
    snapshot.nodes.at("D").varz->routes = 0;
    CHECK(cluster::diagnose(snapshot, "D").health == Health::recovering);
    snapshot.nodes.at("D").varz->routes = 8;
    CHECK(cluster::diagnose(snapshot, "D").health == Health::not_ready);
  }

  TEST_CASE_FIXTURE(
      DiagnosisFixture,
      "a server with JetStream disabled needs a restart, and its leaderless streams are symptoms") {
    fail_healthz("JetStream not enabled (10076)");
    CHECK(diagnosis().health == Health::jetstream_disabled);
    CHECK(diagnosis().command->arguments == std::vector<std::string>{"restart", "--only", "D"});
    CHECK(cluster::find_symptoms(now(), diagnosis()) ==
          std::vector<std::string>{"Streams with a replica offline: APP/ORDERS"});

    jetstream.peers = {"A", "B"};
    jetstream.show(servers);
    CHECK(diagnosis().cause ==
          "D was removed from the JetStream meta group, or has never joined it");
    CHECK_FALSE(diagnosis().is_out_of_service());
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "a server that its meta leader does not list was removed") {
    jetstream.peers = {"A", "B"};
    jetstream.show(servers);
    CHECK(diagnosis().health == Health::removed);
    CHECK(cluster::diagnose(now(std::chrono::seconds(2)), "D").is_healthy());
    jetstream.meta_leader = "";
    jetstream.show(servers);
    CHECK(diagnosis().health != Health::removed);
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "an operator is not told to start a Pod") {
    servers.change("D", [](auto& server) { server.up = false; });
    CHECK(diagnosis({.is_running = false}).remedy.starts_with("Start D"));
    CHECK(
        diagnosis({.is_running = false, .is_pod = true}).remedy.starts_with("Look for the cause"));
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "a server is isolated only if its peers reach each other") {
    servers.change("D", [](auto& server) { server.cut_off = {"A"}; });
    CHECK(diagnosis().is_healthy());
    servers.change("D", [](auto& server) { server.cut_off = {"A", "B"}; });
    CHECK(diagnosis().health == Health::isolated);
    CHECK(cluster::diagnose(now(std::chrono::seconds(1)), "D").health == Health::not_ready);
    servers.change("A", [](auto& server) { server.cut_off = {"B"}; });
    CHECK(diagnosis().is_healthy());
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "a server with open routes is isolated if Raft has lost it") {
    fail_healthz("JetStream has not established contact with a meta leader");
    CHECK(diagnosis().health == Health::unhealthy);
    jetstream.show(servers, [](const std::string& node, nats::Jsz& jsz) {
      if (node == "A") support::meta_peer(jsz, "D").active = std::chrono::seconds(20);
    });
    CHECK(diagnosis().health == Health::isolated);
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "storage is full only above the limit") {
    for (const std::uint64_t used : {999U, 1001U}) {
      servers.change("D", [&](auto& server) {
        server.jsz->config.max_storage = 1000;
        server.jsz->storage = used;
      });
      CHECK(diagnosis().health == (used > 1000 ? Health::storage_full : Health::healthy));
      CHECK_FALSE(diagnosis().is_unavailable());
    }
  }

  TEST_CASE_FIXTURE(DiagnosisFixture,
                    "an expired certificate is diagnosed if the server still presents it") {
    CHECK(diagnosis({}).is_healthy());
    CHECK(diagnosis({.invalid_certificate = "Jan 1 00:00:00 2020 GMT"}).health ==
          Health::certificate_expired);
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "a replica that is not current is not the server's fault") {
    fail_healthz("JetStream stream 'APP > ORDERS' is not current");
    CHECK(diagnosis().health == Health::catching_up);
    CHECK_FALSE(diagnosis().is_at_fault());
  }

  TEST_CASE_FIXTURE(DiagnosisFixture, "a stream that a reload has stopped is not catching up") {
    fail_healthz("JetStream stream 'APP > ORDERS' is not current: stream node missing");
    auto snapshot = now();
    auto& varz = *snapshot.nodes.at("D").varz;
    varz.config_load_time = varz.start;
    CHECK(cluster::diagnose(snapshot, "D").is_transient());
    varz.config_load_time += std::chrono::minutes(1);
    CHECK(cluster::diagnose(snapshot, "D").health == Health::unhealthy);
  }

  TEST_CASE("a health state round-trips through its name in the journal") {
    for (const auto health : {Health::down, Health::jetstream_disabled, Health::healthy})
      CHECK(cluster::parse_health(name_of(health)) == health);
    CHECK_FALSE(cluster::parse_health("unknown"));
  }
}
