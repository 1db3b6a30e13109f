// SPDX-License-Identifier: Apache-2.0
#include "actions/jetstream/replica_conflicts.h"
#include "actions/jetstream/scaling.h"
#include "actions/verify_content.h"
#include "cluster/replication.h"
#include "cluster/scaling_budget.h"
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

using namespace jetstream_fixture;

namespace {

// A stream of 1000 bytes with one replica and a consumer, on servers with enough space.
struct SingleReplica {
  using Change = std::function<void(nats::AccountDetail&, nats::StreamDetail&)>;

  // Returns the obstacle, "kept online" or "not selected".
  std::string decision(const Change& change = [](auto&, auto&) {}) {
    fixture.show([&](const std::string&, nats::Jsz& jsz) {
      jsz.config.max_storage = jsz.config.max_memory = space;
      jsz.config.unique_tag = zones.empty() ? "" : "az:";
      for (auto& account : jsz.account_details) {
        for (auto& stream : account.stream_detail) {
          stream.state.bytes = 1000;
          change(account, stream);
        }
      }
    });
    auto now = fixture.now();
    for (const auto& [node, version] : versions)
      now.nodes.at(node).varz->version = version;
    for (auto& [node, sample] : now.nodes) {
      if (sample.varz && max_ha_assets > 0)
        sample.varz->jetstream = *base::Json::parse(fmt::format(
            R"({{"config": {{}}, "limits": {{"max_ha_assets": {}}}, "stats": {{"ha_assets": 1}}}})",
            max_ha_assets));
    }
    for (const auto& [node, zone] : zones)
      now.nodes.at(node).varz->tags = {zone};
    const auto candidates =
        cluster::replication_candidates(fixture.plan, now, {}, {.group_limits = configured});
    if (candidates.empty()) return "not selected";
    return candidates.front().obstacle.empty() ? "kept online" : candidates.front().obstacle;
  }

  JetStreamFixture fixture{
      FakeStream{.copies = {"D"}, .leader = "D", .replicas = 1, .consumers = {{}}}};
  std::uint64_t space = 1'000'000;
  int max_ha_assets = 0;
  cluster::GroupLimits configured;
  std::map<std::string, std::string> versions;
  std::map<std::string, std::string> zones;
};

}  // namespace

TEST_SUITE("streams") {
  TEST_CASE_FIXTURE(SingleReplica, "a stream is kept online unless keep_online leaves it out") {
    auto& policy = fixture.plan.policy.jetstream;
    CHECK(decision() == "kept online");
    CHECK(cluster::observe(fixture.plan, fixture.now()).replication.disk == 2000);
    fixture.plan.policy.accept = {{"stream-offline", "memory-only-data"}};
    CHECK(decision() == "kept online");
    fixture.stream().storage = "memory";
    CHECK(decision() == "kept online");
    policy.keep_online.emplace();
    CHECK(decision() == "not selected");
    policy.keep_online->emplace_back("APP/*");
    CHECK(decision() == "kept online");
    fixture.plan.policy.accept.add("stream-unhealthy:ORDERS");
    CHECK(decision() == "not selected");
  }

  TEST_CASE_FIXTURE(SingleReplica, "replicas are added only where there is room for them") {
    CHECK(has(decision([](auto& account, auto&) { account.reserved_storage = 2000; }),
              "the account's limit"));
    CHECK(has(decision([](auto&, auto& stream) {
                stream.config.placement = *base::Json::parse(R"({"tags":["ssd"]})");
              }),
              "fewer than 3"));
    space = 1000;
    CHECK(decision() == "not enough JetStream disk space on A");
  }

  TEST_CASE(
      "the scaling budget has a minimum, and grows with the number of Raft groups on the servers") {
    const auto count_scaled = [](int count, FakeStream model, std::uint64_t bytes) {
      model.copies = {"A"};
      model.replicas = 1;
      std::vector<FakeStream> streams;
      for (int i = 0; i < count; ++i)
        streams.emplace_back(model).name = fmt::format("S{}", i);
      JetStreamFixture fixture(streams);
      fixture.show([&](const std::string&, nats::Jsz& jsz) {
        jsz.config.max_storage = jsz.config.max_memory = UINT64_MAX;
        for (auto& account : jsz.account_details) {
          for (auto& stream : account.stream_detail)
            stream.state.bytes = bytes;
        }
      });
      return cluster::observe(fixture.plan, fixture.now()).replication.streams;
    };
    constexpr std::uint64_t kGiB = 1U << 30U;
    CHECK(count_scaled(100, {}, 1) == 100);
    CHECK(count_scaled(101, {}, 1) == 100);
    CHECK(count_scaled(1500, {}, 1) == 150);
    CHECK(count_scaled(100, {.consumers = {{}}}, 1) == 50);
    CHECK(count_scaled(5, {}, kGiB) == 4);
    CHECK(count_scaled(40, {}, kGiB) == 10);
    CHECK(count_scaled(5, {.storage = "memory"}, kGiB) == 1);
  }

  TEST_CASE("the scaling budget admits no more streams than the run record can hold") {
    std::vector<FakeStream> streams;
    for (int i = 0; i < 100; ++i)
      streams.push_back(
          {.name = fmt::format("{:0>3000}", i), .copies = {"A"}, .leader = "A", .replicas = 1});
    JetStreamFixture fixture(streams);
    fixture.show([](const std::string&, nats::Jsz& jsz) { jsz.config.max_storage = UINT64_MAX; });
    const auto now = fixture.now();
    actions::ScaledGroups scaled;
    for (const auto& candidate : cluster::replication_candidates(fixture.plan, now)) {
      if (candidate.obstacle.empty())
        scaled[candidate.key] = actions::original_state_of(candidate.group);
    }
    const auto bytes = actions::scaled_groups_to_json(scaled).dump().size();
    CHECK(bytes <= cluster::kMaxBytesOfRecordedGroups);
    CHECK(bytes > cluster::kMaxBytesOfRecordedGroups * 9 / 10);
  }

  TEST_CASE_FIXTURE(SingleReplica, "replicas are added only where max_bytes can be reserved") {
    const auto reserving = [](std::int64_t bytes) {
      return [bytes](auto&, auto& stream) { stream.config.max_bytes = bytes; };
    };
    fixture.jetstream.streams.push_back(
        {.name = "OTHER", .copies = {"A"}, .leader = "A", .replicas = 1});
    CHECK(decision(reserving(400'000)) == "kept online");
    CHECK(has(decision(reserving(600'000)), "max_bytes"));
    CHECK(has(decision([&](auto& account, auto& stream) {
                account.reserved_storage = 1'000'000;
                reserving(400'000)(account, stream);
              }),
              "the account's limit"));
  }

  TEST_CASE_FIXTURE(SingleReplica, "replicas are added only if unique_tag finds three zones") {
    zones = {{"A", "az:1"}, {"B", "az:2"}, {"D", "az:3"}};
    CHECK(decision() == "kept online");
    zones["D"] = "az:1";
    CHECK(has(decision(), "unique_tag"));
  }

  TEST_CASE_FIXTURE(SingleReplica, "a stream and its consumers must fit into max_ha_assets") {
    max_ha_assets = 3;  // with the meta group
    CHECK(decision() == "kept online");
    max_ha_assets = 2;
    CHECK(has(decision(), "max_ha_assets"));
  }

  TEST_CASE_FIXTURE(SingleReplica, "before 2.11, max_ha_assets comes from the configs") {
    configured = {{"A", 0}, {"B", 2}, {"D", 2}};
    CHECK(decision() == "kept online");
    configured["B"] = 1;
    CHECK(has(decision(), "B would exceed its max_ha_assets"));
    configured["B"].reset();
    CHECK(has(decision(), "is unknown"));
  }

  TEST_CASE_FIXTURE(SingleReplica, "a stream with persist_mode async is not scaled") {
    fixture.stream().settings.reported = base::Json::object({{"persist_mode", "async"}});
    CHECK(has(decision(), "persist_mode"));
  }

  TEST_CASE_FIXTURE(SingleReplica, "moves and repairs also need enough zones for unique_tag") {
    fixture.stream() = {.copies = {"A", "B"}, .replicas = 2};
    fixture.show([&](const std::string&, nats::Jsz& jsz) {
      jsz.config.max_storage = space;
      jsz.config.unique_tag = "az:";
    });
    const auto obstacle = [&](const std::string& zone_of_d,
                              const cluster::ReplicaRequest& request) {
      auto now = fixture.now();
      now.nodes.at("A").varz->tags = {"az:1"};
      now.nodes.at("B").varz->tags = {request.source.empty() ? "az:2" : "!jetstream"};
      now.nodes.at("D").varz->tags = {zone_of_d};
      return cluster::Placement(fixture.plan, now)
          .reserve(cluster::raft_groups(now).begin()->second, request);
    };
    for (const auto& request :
         {cluster::ReplicaRequest{.count = 2, .leaving = "B", .successor = "D"},
          cluster::ReplicaRequest{.count = 2, .source = "A"}}) {
      CHECK(obstacle("az:2", request) == "");
      CHECK(has(obstacle("az:1", request), "unique_tag"));
    }
  }

  TEST_CASE_FIXTURE(SingleReplica, "no stream with consumers is scaled on 2.12.5") {
    versions = {{"A", "2.12.5"}, {"B", "2.12.6"}, {"D", "2.12.6"}};
    CHECK(has(decision(), "2.12.5"));
    versions["A"] = "2.12.4";
    CHECK(decision() == "kept online");
  }

  TEST_CASE_FIXTURE(SingleReplica, "a KV bucket is not scaled up during a downgrade to 2.9") {
    const auto bucket = [](auto&, auto& stream) { stream.config.max_msgs_per_subject = 1; };
    CHECK(decision(bucket) == "kept online");
    fixture.plan.release.version = "2.9.25";
    CHECK(has(decision(bucket), "may never catch up"));
    CHECK(decision() == "kept online");
  }

  TEST_CASE_FIXTURE(SingleReplica, "replicas are not added where servers are known to fail") {
    const auto mirror = [](auto&, auto& stream) { stream.config.mirror = base::Json::object(); };
    const auto queue = [](auto&, auto& stream) { stream.config.retention = "workqueue"; };
    CHECK(decision(mirror) == "kept online");
    fixture.plan.release.version = "2.15.1";
    CHECK(has(decision(mirror), "panic"));
    CHECK(decision(queue) == "kept online");
    CHECK(has(decision([](auto&, auto& stream) {
                stream.consumer_detail.front().config.durable_name.clear();
              }),
              "ephemeral"));
    versions["A"] = "2.9.10";
    CHECK(has(decision([](auto&, auto& stream) { stream.config.storage = "memory"; }),
              "on versions before 2.10, a restarted replica"));
    versions["A"] = "2.15.1";
    CHECK(has(decision(), "two leaders"));
    versions["B"] = versions["D"] = "2.15.1";
    CHECK(has(decision(queue), "work queue"));
  }

  TEST_CASE_FIXTURE(SingleReplica,
                    "a consumer is not scaled up by releases that would lose its acknowledgments") {
    versions["D"] = "2.9.10";
    CHECK(has(decision(), "redelivers acknowledged messages"));
    fixture.plan.policy.jetstream.keep_online.emplace().emplace_back("*");
    CHECK(has(decision(), "redelivers acknowledged messages"));
    versions["D"] = "2.9.16";
    CHECK_FALSE(has(decision(), "redelivers acknowledged messages"));
  }

  TEST_CASE_FIXTURE(SingleReplica, "a stream is not scaled up if a crash would then damage it") {
    fixture.stream().consumers.clear();
    for (const std::string release : {"2.10.8", "2.11.9", "2.11.11", "2.12.0", "2.12.2"}) {
      CAPTURE(release);
      versions["D"] = release;
      CHECK(decision() == "kept online");
    }
    for (const std::string release : {"2.9.10", "2.10.7", "2.11.10", "2.12.1"}) {
      CAPTURE(release);
      versions["D"] = release;
      CHECK(has(decision(), "a crash"));
      CHECK(decision([](auto&, auto& one) { one.config.storage = "memory"; }) == "kept online");
      CHECK(has(decision([](auto&, auto& one) { one.config.num_replicas = 2; }), "a crash"));
    }
  }

  TEST_CASE("between two reads, a stored message may be removed but not changed or inserted") {
    const actions::ReplicaContent earlier{"on A", 4, {{1, 11}, {3, 33}}};
    const auto compare = [&](std::vector<actions::ReplicaContent::Message> messages) {
      const auto removed = actions::compare_content(earlier, {"on B", 5, std::move(messages)});
      return removed ? std::to_string(*removed) + " removed" : removed.error().what;
    };
    CHECK(compare({{1, 11}, {3, 33}, {5, 55}}) == "0 removed");
    CHECK(compare({{3, 33}}) == "1 removed");
    CHECK(compare({{1, 11}, {3, 34}}) == "message 3 on B differs from the one on A");
    CHECK(compare({{1, 11}, {2, 22}}) == "message 2 exists on B, but not on A");
    CHECK(compare({{4, 44}}) == "message 4 exists on B, but not on A");
  }

  TEST_CASE("a missing message is a conflict unless each replica removes messages by itself") {
    const actions::ReplicaContent kept{"on A", 5, {{2, 22}, {4, 44}, {5, 55}}};
    const actions::ReplicaContent more{"on B", 5, {{1, 11}, {2, 22}, {3, 33}, {4, 44}}};
    const nats::StreamSettings limits{.retention = "limits"};
    const nats::StreamSettings expiring{.retention = "limits", .max_age = std::chrono::hours(1)};
    const nats::StreamSettings queue{.retention = "workqueue"};
    CHECK(actions::describe_conflict(limits, kept, {"on B", 5, {{4, 44}}}).empty());
    CHECK(actions::describe_conflict(limits, kept, more) ==
          "the replica on A is missing 2 messages (sequence 1, 3) of that on B");
    CHECK(actions::describe_conflict(expiring, kept, more) ==
          "the replica on A is missing 1 message (sequence 3) of that on B");
    CHECK(actions::describe_conflict(queue, kept, more).empty());
    CHECK(actions::describe_conflict(queue, kept, {"on B", 5, {{4, 45}, {5, 56}}}) ==
          "the replicas on A and on B differ in 2 messages (sequence 4 to 5)");
  }
}
