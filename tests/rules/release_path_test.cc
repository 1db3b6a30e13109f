// SPDX-License-Identifier: Apache-2.0
#include "rules/release_path.h"

#include "base/text.h"
#include "tests/rules/rules_fixture.h"

#include <doctest/doctest.h>

namespace {

using namespace rules_fixture;

std::string path_text(const rules::Hops& hops) {
  std::vector<std::string> names;
  for (const auto& hop : hops)
    names.push_back(rules::name_of_hop(hop));
  return base::join(names, " ");
}

std::string recommended_for(const Facts& facts) {
  return path_text(rules::recommended_hops(rules::built_in_rules(), facts));
}

std::string path_among(const Facts& facts, const std::string& releases) {
  std::vector<nats::Version> available;
  for (const auto& name : base::split(releases, ' '))
    available.push_back(*nats::Version::parse(name));
  const auto hops = rules::hops_among(rules::built_in_rules(), facts, available);
  return hops ? path_text(*hops) : "none";
}

}  // namespace

TEST_CASE("the recommended path has the releases that the rules demand, and no others") {
  CHECK(recommended_for(cluster("2.9.10", "2.15.1")) == "2.9.x 2.12.x 2.14.x");
  CHECK(recommended_for(cluster("2.9.25", "2.15.1")) == "2.12.x 2.14.x");
  CHECK(recommended_for(cluster("2.10.27", "2.14.7")) == "2.12.x");
  CHECK(recommended_for(cluster("2.14.2", "2.15.1")) == "2.14.x");
  CHECK(recommended_for(cluster("2.14.7", "2.15.1")).empty());
  CHECK(recommended_for(cluster("2.10.27", "2.12.5")).empty());
}

TEST_CASE("a cluster without JetStream, a downgrade and a restart go directly") {
  CHECK(recommended_for(core("2.9.10", "2.15.1")).empty());
  CHECK(recommended_for(cluster("2.15.1", "2.10.27")).empty());
  CHECK(recommended_for(cluster("2.10.27", "2.10.27")).empty());
}

TEST_CASE("a downgrade that skips releases is told to go through the series between them") {
  CHECK(names(cluster("2.15.1", "2.11.9"), "skip-releases", "2.15.1 → 2.14.x → 2.12.x → 2.11.9"));
}

TEST_CASE("servers with different releases first reach the newer one") {
  auto facts = core("2.10.27", "2.15.1");
  facts.servers.back().version = "2.11.3";
  CHECK(recommended_for(facts) == "2.11.3");
}

TEST_CASE("a path uses the last available patch release of each series") {
  CHECK(path_among(cluster("2.9.10", "2.15.1"),
                   "2.9.10 2.9.22 2.9.25 2.10.29 2.11.9 2.12.3 2.12.8 2.14.7 2.15.0 2.15.1") ==
        "2.9.25 2.12.8 2.14.7");
}

TEST_CASE("there is no path if the available releases leave a risk that could be avoided") {
  CHECK(path_among(cluster("2.10.27", "2.15.1"), "2.11.9 2.14.7 2.15.1") == "none");
  CHECK(path_among(cluster("2.9.10", "2.10.27"), "2.9.15 2.10.27") == "none");
  CHECK(path_among(cluster("2.14.2", "2.15.1"), "2.14.5 2.15.1").empty());
}

TEST_CASE("no hop of the recommended path skips releases, and the direct upgrade names that path") {
  for (const auto& facts :
       {cluster("2.9.10", "2.15.1"), with(cluster("2.9.10", "2.15.1"), kMirror)}) {
    const auto direct = rules::evaluate_upgrade(rules::built_in_rules(), facts);
    CHECK(findings::with_id(direct, "skip-releases").at(0).remedy ==
          "Take the path 2.9.10 → 2.9.x → 2.12.x → 2.14.x → 2.15.1.");
    const char* path[] = {"2.9.10", "2.9.25", "2.12.8", "2.14.7", "2.15.1"};
    for (std::size_t i = 1; i < std::size(path); ++i)
      CHECK(problems(rules::facts_of_hop(facts, path[i - 1], path[i])).empty());
  }
}
