// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_plan.h"

#include "base/base64.h"
#include "base/files.h"
#include "tests/support/server_config.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

TEST_CASE("node and account names cannot create paths outside the sandbox") {
  const support::TempDir dir;
  REQUIRE(base::create_directory(dir / "sandbox"));
  const auto make = [&](const std::string& node, const std::string& account) {
    plan::Plan plan;
    plan.nodes.emplace_back().name = node;
    const auto jwt = "eyJ." + base::to_base64url(R"({"nats":{}})") + ".s";
    rehearsal::ClusterSnapshot cluster;
    cluster.nodes.push_back(
        {.name = node,
         .config = support::server_config("operator: " + jwt + "\nresolver_preload { '" + account +
                                          "': " + jwt + " }")});
    const rehearsal::Releases releases{.before = {}, .path = {plan.release}};
    return rehearsal::make_sandbox({plan, cluster, releases}, dir / "sandbox");
  };
  const auto usual = make("A", "APP");
  REQUIRE(usual);
  CHECK(usual->left_out.empty());
  CHECK_FALSE(make("../A", "APP"));
  CHECK(make("A", "../APP"));
  CHECK(std::distance(std::filesystem::directory_iterator(dir.path()), {}) == 1);
}

TEST_CASE("an account name cannot move the JetStream store out of the sandbox") {
  const auto is_accepted = [](const std::string& account) {
    const support::TempDir dir;
    plan::Plan plan;
    plan.nodes.emplace_back().name = "A";
    rehearsal::ClusterSnapshot cluster;
    cluster.nodes.push_back(
        {.name = "A",
         .config = support::server_config("accounts { '" + account + "': { jetstream: on } }")});
    const rehearsal::Releases releases{.before = {}, .path = {plan.release}};
    return static_cast<bool>(rehearsal::make_sandbox({plan, cluster, releases}, dir.path()));
  };
  CHECK(is_accepted("team/orders"));
  CHECK_FALSE(is_accepted("a/../../../../../home"));
}

TEST_CASE("a rehearsal tolerates lost core messages only for an accepted single server") {
  const auto max_lost = [](const std::vector<std::string>& names) {
    const support::TempDir dir;
    plan::Plan plan;
    plan.policy.accept.add("single-server");
    rehearsal::ClusterSnapshot cluster;
    for (const auto& name : names) {
      plan.nodes.emplace_back().name = name;
      cluster.nodes.push_back({.name = name, .config = support::server_config("")});
    }
    const rehearsal::Releases releases{.before = {}, .path = {plan.release}};
    const auto sandbox = rehearsal::make_sandbox({plan, cluster, releases}, dir.path());
    REQUIRE(sandbox);
    return sandbox->plan.probe->max_lost;
  };
  CHECK(max_lost({"A"}) > 0);
  CHECK(max_lost({"A", "B"}) == 0);
}
