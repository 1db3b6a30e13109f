// SPDX-License-Identifier: Apache-2.0
#include "rules/scaling.h"

#include <doctest/doctest.h>

namespace {

bool can_scale_while_mixed(const rules::Versions& versions) {
  return rules::find_scaling_obstacle({.running = versions, .is_amid_rollout = true}).empty();
}

}  // namespace

TEST_SUITE("rules: scaling") {
  TEST_CASE("versions that agree on replication can scale while they are mixed") {
    CHECK(can_scale_while_mixed({"2.10.27", "2.10.29"}));
    CHECK(can_scale_while_mixed({"2.11.17", "2.12.15"}));
    CHECK(can_scale_while_mixed({"2.12.15", "2.14.5"}));
    CHECK(can_scale_while_mixed({"2.15.0", "2.15.1"}));
  }

  TEST_CASE("versions that disagree on replication cannot") {
    CHECK_FALSE(can_scale_while_mixed({"2.10.29", "2.11.17"}));
    CHECK_FALSE(can_scale_while_mixed({"2.14.7", "2.15.1"}));
    CHECK_FALSE(can_scale_while_mixed({"2.12.3", "2.12.15"}));
  }

  TEST_CASE("data that survives a restart is not scaled if any version is older than 2.15.3") {
    const auto obstacle = [](const char* version) {
      return rules::find_scaling_obstacle(
          {.running = {version}, .later = {"2.15.4"}, .is_avoidable = true});
    };
    for (const auto* version : {"2.9.25", "2.10.29", "2.11.17", "2.12.15", "2.14.11", "2.15.2"})
      CHECK(obstacle(version) == rules::data_loss_obstacle());
    CHECK(obstacle("2.15.3") == "");
  }

  TEST_CASE("a version that recovers an earlier replica count rules it out") {
    for (const auto* version : {"2.10.7", "2.11.10", "2.12.1"})
      CHECK_FALSE(can_scale_while_mixed({version}));
  }

  TEST_CASE("a work queue is not scaled for a run on the versions that pause it") {
    nats::StreamDetail queue;
    queue.config.retention = "workqueue";
    queue.config.num_replicas = 1;
    queue.consumer_detail.emplace_back().config.durable_name = "W";
    const auto obstacle = [&](const char* version) {
      return rules::find_scaling_obstacle(
          {.running = {version}, .stream = {&queue}, .replicas = 1, .is_temporary = true});
    };
    CHECK(obstacle("2.15.1").starts_with("on 2.15.0 to 2.15.3, "));
    CHECK(obstacle("2.15.4") == "");
    CHECK(obstacle("2.14.11") == "");
  }
}
