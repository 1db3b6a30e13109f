// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/releases.h"

#include "tests/support/fake_executor.h"
#include "tests/support/findings.h"
#include "tests/support/release_server.h"

#include <doctest/doctest.h>

TEST_CASE(
    "a rehearsal uses the official release, and an untrusted binary only if that risk is "
    "accepted") {
  support::ReleaseServer mirror;
  const support::TempDir copies;
  plan::Plan plan;
  plan.release.mirror = mirror.url();
  plan.nodes.emplace_back().name = "A";
  platform::Executors executors;
  // Its server is no process of this user.
  executors["A"] =
      std::make_unique<support::FakeExecutor>("A", std::make_shared<std::vector<std::string>>());
  rehearsal::ClusterSnapshot cluster;
  cluster.nodes.push_back({.name = "A"});
  cluster.nodes[0].monitoring["varz"] = base::Json::object({{"version", "2.14.7"}});
  const auto find = [&] {
    return rehearsal::find_releases(plan, {}, cluster, {{}, executors, {}, copies.path()});
  };
  CHECK(support::problem_ids(find()->risks) == support::Ids{"untrusted-binary"});
  // `natsctl upgrade` shows this remedy too, and has no such option.
  CHECK(find()->risks.front().remedy.find("natsctl rehearse --from-binary") != std::string::npos);
  SUBCASE("the official release needs no acceptance") {}
  SUBCASE("it is preferred after an acceptance, too") {
    plan.policy.accept.add("untrusted-binary");
  }
  mirror.publish_script("2.14.7", release::this_platform().text());
  const auto found = find();
  REQUIRE(found);
  CHECK(found->risks.empty());
  CHECK(std::filesystem::exists(found->before.at("A").binary));
  CHECK(std::filesystem::is_empty(copies.path()));
}
