// SPDX-License-Identifier: Apache-2.0
#include "checks/jetstream_checks.h"
#include "tests/support/fake_jetstream.h"
#include "tests/unit/checks/check_fixture.h"

#include <doctest/doctest.h>

using support::finds;
using support::Ids;
using support::problem_ids;

namespace {

// A and B with JetStream, and the stream APP/PAIR on both.
struct JetStreamPair : CheckFixture {
  support::FakeJetStream jetstream;

  JetStreamPair() {
    jetstream.servers = jetstream.peers = {"A", "B"};
    jetstream.streams = {{.name = "PAIR", .copies = {"A", "B"}, .replicas = 2}};
    jetstream.show(cluster);
  }

  findings::Findings found_by(
      const std::function<findings::Findings(const checks::Input&)>& check) {
    jetstream.show(cluster);
    return findings(check);
  }

  void make_single(const std::string& storage) {
    jetstream.streams = {
        {.name = "SINGLE", .copies = {"B"}, .leader = "B", .replicas = 1, .storage = storage}};
  }
};

// The poller of the fixture does not see the fake servers.
findings::Findings check_recorded_damage(checks::Input input) {
  input.poller = nullptr;
  return checks::check_damage(input);
}

}  // namespace

TEST_SUITE("checks: JetStream") {
  TEST_CASE_FIXTURE(JetStreamPair,
                    "a consumer ahead of its stream is a risk if the restart would move it") {
    make_single("file");
    plan.release.version = "2.14.5";
    jetstream.streams[0].consumers = {{.leader = "B", .delivered = 100, .replicas = 1}};
    jetstream.show(cluster);
    CHECK(found_by(checks::check_consumers_ahead).empty());
    jetstream.streams[0].consumers[0].delivered = 200;
    jetstream.show(cluster);
    CHECK(finds(found_by(checks::check_consumers_ahead), "consumer-ahead", "APP/SINGLE/DUR"));
    plan.release.version = "2.12.15";
    CHECK(found_by(checks::check_consumers_ahead).empty());
  }

  TEST_CASE_FIXTURE(JetStreamPair,
                    "removing a peer is a risk if an account cannot hold its replicas twice") {
    const auto with_limit = [&](std::uint64_t limit, const std::string& version) {
      for (const auto* node : {"A", "B"})
        cluster.change(node, [&](auto& server) { server.version = version; });
      jetstream.show(cluster, [&](const std::string&, nats::Jsz& jsz) {
        auto& account = jsz.account_details[0];
        account.stream_detail[0].state.bytes = 26;
        account.storage = 78;
        account.reserved_storage = limit;
      });
      return finds(findings([](const checks::Input& input) {
                     return checks::check_account_limits(input, {"D"});
                   }),
                   "account-over-limit",
                   "APP");
    };
    jetstream.streams = {{.copies = {"A", "B", "D"}}};
    CHECK(with_limit(100, "2.14.5"));
    CHECK_FALSE(with_limit(200, "2.14.5"));
    CHECK_FALSE(with_limit(100, "2.14.7"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a meta group of two is a risk if a server restarts") {
    CHECK(problem_ids(found_by(checks::check_jetstream)) == Ids{"jetstream-api-offline"});
    plan.release.version = "2.9.10";
    CHECK(found_by(checks::check_jetstream).empty());
  }

  TEST_CASE_FIXTURE(JetStreamPair,
                    "a replica with missing messages is a risk, but equal replicas are not") {
    CHECK(found_by(check_recorded_damage).empty());
    for (int poll = 0; poll < 2; ++poll) {
      jetstream.show(cluster, [](const std::string& node, nats::Jsz& jsz) {
        if (node == "B") jsz.account_details.at(0).stream_detail.at(0).state.messages -= 30;
      });
    }
    CHECK(finds(findings(check_recorded_damage), "stream-damaged", "APP/PAIR"));
  }

  TEST_CASE_FIXTURE(JetStreamPair,
                    "a stream without a leader is reported even if the risk is accepted") {
    jetstream.streams[0].leader.clear();
    plan.policy.accept.add("stream-unhealthy");
    CHECK(finds(found_by(checks::check_jetstream), "stream-unhealthy", "APP/PAIR"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "messages that have reached max_deliver are a risk") {
    auto& stream = jetstream.streams[0];
    stream.retention = "workqueue";
    stream.first = 91;
    stream.messages = 10;
    stream.consumers = {{.delivered = 94, .ack_floor = 90}};
    nats::ConsumerSettings config{.durable_name = "DUR", .max_deliver = 3};
    std::uint64_t redelivered = 4;  // all of these are pending
    const auto is_risk = [&] {
      const auto change = [&](const std::string&, nats::Jsz& jsz) {
        auto& consumer = jsz.account_details[0].stream_detail[0].consumer_detail[0];
        consumer.config = config;
        consumer.num_redelivered = redelivered;
      };
      jetstream.show(cluster, change);
      jetstream.show(cluster, change);
      return finds(findings(checks::check_dead_letters), "dead-letters", "APP/PAIR");
    };
    CHECK_FALSE(is_risk());
    stream.first = 7;
    stream.messages = 12;
    SUBCASE("the consumer counts them") {
      redelivered = 6;
      config.filter_subject = "jobs.mail";
      CHECK(is_risk());
    }
    SUBCASE("the consumer has forgotten them") {
      CHECK(is_risk());
    }
    SUBCASE("the messages may be for no consumer") {
      config.filter_subject = "jobs.mail";
      CHECK_FALSE(is_risk());
    }
    SUBCASE("there is no max_deliver") {
      config.max_deliver = -1;
      CHECK_FALSE(is_risk());
    }
    SUBCASE("the stream keeps all messages") {
      stream.retention = "limits";
      CHECK_FALSE(is_risk());
    }
    SUBCASE("newer releases keep those of a work queue") {
      plan.release.version = "2.14.5";
      for (const auto* node : {"A", "B"})
        cluster.change(node, [](auto& server) { server.version = "2.12.15"; });
      CHECK_FALSE(is_risk());
      stream.retention = "interest";
      CHECK(is_risk());
    }
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a meta group without a leader is an error") {
    CHECK_FALSE(finds(found_by(checks::check_jetstream), "meta-group-unhealthy"));
    jetstream.meta_leader.clear();
    CHECK(finds(found_by(checks::check_jetstream), "meta-group-unhealthy"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a playbook that adds replicas must remove them") {
    steps.list.push_back(make_step("add-replicas", ""));
    CHECK(finds(found_by(checks::check_streams), "replicas-not-restored"));
    steps.list.push_back(make_step("restore-replicas", ""));
    CHECK_FALSE(finds(found_by(checks::check_streams), "replicas-not-restored"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a backup that exceeds the free space is an error") {
    plan.policy.jetstream.backup = dir / "backups";
    steps.list.push_back(make_step("backup-streams", ""));
    steps.recovery["A"] = {make_step("restart-node", "A")};
    CHECK_FALSE(finds(found_by(checks::check_backup), "disk-full"));
    jetstream.show(cluster, [](const std::string&, nats::Jsz& jsz) {
      jsz.account_details.at(0).stream_detail.at(0).state.bytes = std::uint64_t{1} << 60;
    });
    CHECK(finds(findings(checks::check_backup), "disk-full"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a memory stream that a backup would leave out is a risk") {
    plan.policy.jetstream.backup = dir / "backups";
    steps.list.push_back(make_step("backup-streams", ""));
    steps.recovery["A"] = {make_step("restart-node", "A")};
    CHECK_FALSE(finds(found_by(checks::check_backup), "not-backed-up"));
    jetstream.show(cluster, [](const std::string&, nats::Jsz& jsz) {
      jsz.account_details.at(0).stream_detail.at(0).config.storage = "memory";
    });
    CHECK(finds(findings(checks::check_backup), "not-backed-up"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "replicas that differ before the run are a risk") {
    const auto shifted = [](const std::string& node, nats::Jsz& jsz) {
      auto& state = jsz.account_details[0].stream_detail[0].state;
      state.last_ts = "2026-01-01T00:00:00Z";
      if (node == "B") ++state.last_seq;
    };
    jetstream.show(cluster, shifted);
    jetstream.show(cluster, shifted);
    CHECK(finds(findings(check_recorded_damage), "stream-damaged", "APP/PAIR"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a server whose JetStream state is unknown is an error") {
    const auto found = found_by([](const checks::Input& input) {
      auto now = input.now;
      now.nodes.at("B").jetstream.reset();
      return checks::check_jetstream({input.phase,
                                      input.plan,
                                      input.steps,
                                      input.release_change,
                                      input.nodes,
                                      now,
                                      input.before,
                                      input.configs,
                                      input.hosts,
                                      input.executors,
                                      input.poller});
    });
    CHECK(problem_ids(found) == Ids{"jetstream-unknown"});
  }

  TEST_CASE_FIXTURE(JetStreamPair, "servers missing from the plan have no follow-up findings") {
    jetstream.peers = {"A", "B", "E"};
    jetstream.streams = {{.copies = {"A", "B", "E"}, .leader = "E"}};
    SUBCASE("a follower") {}
    SUBCASE("the meta leader") {
      jetstream.meta_leader = "E";
    }
    const auto found = found_by(checks::check_jetstream);
    CHECK(problem_ids(found) == Ids{"unlisted-servers"});
    CHECK(finds(found, "unlisted-servers", "E"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a repair refuses to remove a peer that runs") {
    steps.list = {make_step("remove-peers", "")};
    steps.list.front().args["peers"] = "E";
    CHECK(found_by(checks::check_repair).empty());
    jetstream.peers = {"A", "B", "E"};
    SUBCASE("a follower") {}
    SUBCASE("the meta leader") {
      jetstream.meta_leader = "E";
    }
    CHECK(finds(found_by(checks::check_repair), "cannot-repair", "E"));
  }
}

TEST_SUITE("checks: streams") {
  TEST_CASE_FIXTURE(JetStreamPair, "a stream that cannot get three replicas has one risk") {
    CHECK(finds(found_by(checks::check_streams), "stream-offline", "APP/PAIR"));
    make_single("file");
    CHECK(problem_ids(found_by(checks::check_streams)) == Ids{"stream-offline"});
    make_single("memory");
    CHECK(problem_ids(found_by(checks::check_streams)) == Ids{"memory-only-data"});
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a stream on a server that is not restarted has no risk") {
    make_single("memory");
    cluster.change("B", [&](auto& b) { b.version = plan.release.version; });
    CHECK(found_by(checks::check_streams).empty());
    release_change = playbook::ReleaseChange::none;
    CHECK(finds(found_by(checks::check_streams), "memory-only-data", "APP/SINGLE"));
    steps.list = {make_step("reload-config", "B")};
    CHECK(found_by(checks::check_streams).empty());
  }

  TEST_CASE_FIXTURE(JetStreamPair,
                    "a work queue whose leader cannot be moved is a risk across 2.11") {
    jetstream.streams[0].retention = "workqueue";
    jetstream.streams[0].consumers = {{}};
    const auto is_risk = [&] {
      return finds(found_by(checks::check_streams), "acked-messages-retained", "APP/PAIR");
    };
    CHECK_FALSE(is_risk());
    plan.release.version = "2.15.1";
    CHECK(is_risk());
    playbook::make_access_only(steps.list.front());
    CHECK_MESSAGE(is_risk(), "2.9.10 cannot vote for an upgraded server");
    for (const auto* node : {"A", "B"})
      cluster.change(node, [](auto& server) { server.version = "2.10.27"; });
    CHECK_FALSE(is_risk());
    steps.list.erase(steps.list.begin());
    CHECK_MESSAGE(is_risk(), "natsctl has no access");
  }

  TEST_CASE_FIXTURE(JetStreamPair, "every stream is reported, so that each can be accepted") {
    jetstream.streams.clear();
    for (int i = 0; i < 40; ++i)
      jetstream.streams.push_back(
          {.name = "KV_" + std::to_string(i), .copies = {"B"}, .leader = "B", .replicas = 1});
    CHECK(findings::with_id(found_by(checks::check_streams), "stream-offline").size() == 40);
  }
}

TEST_SUITE("checks: store") {
  TEST_CASE_FIXTURE(JetStreamPair, "a store outside any volume is a risk for its R1 streams") {
    dir.file("B.conf", "jetstream { store_dir: /data }");
    host("B").state.persistent_directories = std::vector<std::string>{"/database"};
    CHECK(finds(found_by(checks::check_store), "store-not-on-volume", "B"));
    CHECK(problem_ids(found_by(checks::check_store)).empty());
    make_single("file");
    CHECK(finds(found_by(checks::check_store), "store-not-persistent", "APP/SINGLE"));
    dir.file("B.conf", "jetstream: enabled");  // stores in /tmp
    CHECK(finds(found_by(checks::check_store), "store-not-persistent", "APP/SINGLE"));
  }

  TEST_CASE_FIXTURE(JetStreamPair, "a volume, a plain process or no JetStream has no finding") {
    make_single("file");
    CHECK(found_by(checks::check_store).empty());
    host("B").state.persistent_directories = std::vector<std::string>{"/data"};
    for (const auto* config : {"jetstream { store_dir: /data }",
                               "jetstream { store_dir: /data/js }",
                               "port: 4222",
                               "jetstream: disabled"}) {
      CAPTURE(config);
      dir.file("B.conf", config);
      CHECK(found_by(checks::check_store).empty());
    }
  }
}
