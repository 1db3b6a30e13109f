// SPDX-License-Identifier: Apache-2.0
#include "gates/unhealthy_assets.h"

#include "cluster/healthz_assets.h"
#include "gates/conditions.h"
#include "tests/support/fake_clock.h"
#include "tests/support/fake_cluster.h"

#include <doctest/doctest.h>

namespace {

using AssetNames = std::vector<std::string>;

base::Json expired_account(const std::string& name) {
  return base::Json::object(
      {{"account", name},
       {"error", "JetStream can not lookup account \"" + name + "\": account expired"}});
}

nats::Healthz failing_with(const base::Json::Array& errors) {
  return {.status = "unavailable",
          .error = errors.front()["error"].text(),
          .errors = base::Json(errors)};
}

// The operator has accepted the ID alone, when only the account TRIAL was unhealthy.
gates::ConditionResult with_expired_trial(const std::string& condition,
                                          const nats::Healthz& health) {
  const support::FakeCluster cluster{{"A", "B"}};
  const support::FakeClock clock;
  auto plan = cluster.plan();
  plan.policy.accept = {{gates::kAccountUnhealthy.id}};
  gates::tolerate_unhealthy_streams(
      plan.policy.accept, {gates::kAccountUnhealthy.at("TRIAL", {})}, {});
  auto now = cluster.snapshot(clock.now());
  now.nodes.at("A").healthz = health;
  const playbook::Step step{.id = "A/wait", .action = "wait", .node = "A"};
  return gates::evaluate({condition}, {plan, step, now, {}, clock.now()}).front();
}

}  // namespace

TEST_SUITE("gates: unhealthy assets") {
  TEST_CASE("an error without details names its account, stream or consumer") {
    const auto assets_in = [](const std::string& error) {
      return cluster::find_unhealthy_assets({.status = "unavailable", .error = error});
    };
    CHECK(assets_in(R"(JetStream can not lookup account "A": account expired)") == AssetNames{"A"});
    CHECK(assets_in("JetStream account 'A' could not be resolved") == AssetNames{"A"});
    CHECK(assets_in("JetStream consumer 'A > S > C' is not current") == AssetNames{"A/S/C"});
    CHECK(assets_in("JetStream is not current with the meta leader").empty());
    CHECK(assets_in(R"(JetStream meta layer write error: open "x": no space)").empty());
  }

  TEST_CASE("an error that is not about JetStream concerns the whole server") {
    CHECK_FALSE(gates::serves_clients({.status = "error", .error = "system account 'SYS' failed"}));
  }

  TEST_CASE("an account that was accepted as unhealthy hides no other failure") {
    using gates::ConditionStatus;
    const auto trial = expired_account("TRIAL");
    const auto behind =
        base::Json::object({{"account", "APP"},
                            {"stream", "S"},
                            {"error", "JetStream stream 'APP > S' is not current"}});
    const auto server = base::Json::object({{"error", "JetStream not enabled"}});
    const auto result_of = [](const base::Json::Array& errors) {
      return with_expired_trial("healthz-ok", failing_with(errors));
    };
    CHECK(result_of({trial}).status == ConditionStatus::met);
    CHECK(result_of({trial, expired_account("APP")}).risks == AssetNames{"stream-unhealthy:APP"});
    CHECK(result_of({trial, behind}).risks == AssetNames{"stream-unhealthy:APP/S"});
    CHECK(result_of({trial, server}).status == ConditionStatus::not_met);
    CHECK(with_expired_trial("healthz-ok-or-catching-up", failing_with({trial, behind})).status ==
          ConditionStatus::met);
  }

  TEST_CASE("the streams of an account count as broken only if its risk is accepted") {
    cluster::JetStreamSample listed;
    listed.jsz.account_details = {{.name = "trial", .id = "TRIAL"}};
    cluster::Snapshot now;
    now.nodes["A"].jetstream = std::make_shared<const cluster::JetStreamSample>(listed);
    findings::Acceptances accepted{{"account-unhealthy:TRIAL"}};
    gates::tolerate_unhealthy_streams(
        accepted,
        {gates::kAccountUnhealthy.at("TRIAL", {}), gates::kAccountUnhealthy.at("APP", {})},
        now);
    CHECK(accepted.covers("stream-unhealthy", "trial/S/C"));
    CHECK(accepted.covers("stream-unhealthy", "TRIAL/S/C"));
    CHECK_FALSE(accepted.covers("stream-unhealthy", "APP/S"));
  }
}
