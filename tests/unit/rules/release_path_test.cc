// SPDX-License-Identifier: Apache-2.0
#include "rules/release_path.h"

#include "base/text.h"
#include "rules/advice.h"
#include "tests/unit/rules/rules_fixture.h"

#include <doctest/doctest.h>

namespace {

using namespace rules_fixture;

std::string path_text(const rules::Hops& hops) {
  std::vector<std::string> names;
  for (const auto& hop : hops)
    names.push_back(hop.text());
  return base::join(names, " ");
}

std::string recommended_for(const Facts& facts) {
  return path_text(rules::recommended_hops(rules::built_in_rules(), facts));
}

std::string path_among(const Facts& facts, const std::string& releases) {
  std::vector<nats::Version> available;
  for (const auto& name : base::split(releases, ' '))
    available.push_back(*nats::Version::parse(name));
  return path_text(rules::hops_among(rules::built_in_rules(), facts, available));
}

}  // namespace

TEST_CASE("the path has the last patch of the running series, and then every series") {
  CHECK(recommended_for(cluster("2.9.10", "2.15.1")) == "2.9.25 2.10.29 2.11.17 2.12.15 2.14.11");
  CHECK(recommended_for(cluster("2.10.18", "2.12.15")) == "2.10.29 2.11.17");
  CHECK(recommended_for(cluster("2.14.5", "2.15.1")) == "2.14.11");
  CHECK(recommended_for(cluster("2.14.11", "2.15.1")).empty());
  CHECK(recommended_for(cluster("2.12.1", "2.12.14")).empty());
}

TEST_CASE("core NATS, a single server, a downgrade and a restart need no intermediate versions") {
  CHECK(recommended_for(core("2.9.10", "2.15.1")).empty());
  auto single = cluster("2.10.18", "2.15.1");
  single.servers.resize(1);
  CHECK(recommended_for(single).empty());
  CHECK(recommended_for(cluster("2.15.1", "2.10.27")).empty());
  CHECK(recommended_for(cluster("2.10.27", "2.10.27")).empty());
}

TEST_CASE("skipping a series is a risk only with JetStream in a cluster") {
  CHECK(names(cluster("2.10.29", "2.12.15"), "series-skipped", "skips 2.11."));
  CHECK(
      names(cluster("2.15.1", "2.11.9"), "series-skipped", "2.15.1 → 2.14.11 → 2.12.15 → 2.11.9"));
  CHECK(verdict(cluster("2.12.15", "2.14.5"), "series-skipped") == "");  // there is no 2.13
  CHECK(verdict(core("2.10.29", "2.12.15"), "series-skipped") == "");
}

TEST_CASE("servers with different releases first reach the newer one") {
  auto facts = core("2.10.27", "2.15.1");
  facts.servers.back().version = "2.11.3";
  CHECK(recommended_for(facts) == "2.11.3");
}

TEST_CASE("a path uses the last available patch release of each series, but no defective one") {
  const auto facts = cluster("2.10.18", "2.15.1");
  CHECK(path_among(facts, "2.9.25 2.10.29 2.11.9 2.12.3 2.12.6 2.14.9 2.15.0 2.15.1") ==
        "2.10.29 2.11.9 2.12.6 2.14.9");
  CHECK(path_among(facts, "2.10.27 2.10.28 2.11.2 2.12.4 2.12.5 2.12.10") == "2.10.27 2.12.4");
}

TEST_CASE("a path avoids a release whose defect the cluster is exposed to, if it can") {
  auto catalog = rules::built_in_rules();
  const auto defect = std::ranges::find_if(catalog.incompatibilities, [](const auto& one) {
    return one.description.id == "scheduled-messages";
  });
  catalog.series.at(catalog.series.size() - 2).is_supported = true;
  defect->rules.front().to = *rules::Range::parse(">=2.14.5 <2.15");
  const auto plain = cluster("2.12.15", "2.15.1");
  const auto exposed =
      with(plain, stream("APP/TIMERS", R"({"retention":"workqueue","num_replicas":3,
      "allow_msg_schedules":true,"sourced_by":[{"filter_subject":"due"}]})"));
  CHECK(path_text(rules::hops_among(catalog, plain, {{2, 14, 3}, {2, 14, 5}})) == "2.14.5");
  CHECK(path_text(rules::hops_among(catalog, exposed, {{2, 14, 3}, {2, 14, 5}})) == "2.14.3");
  CHECK(path_text(rules::hops_among(catalog, exposed, {{2, 14, 5}, {2, 14, 7}})) == "2.14.7");
  CHECK(rules::advise(catalog, plain, std::vector<nats::Version>())->recommended->text() ==
        "2.14.11");
  CHECK(rules::advise(catalog, exposed, std::vector<nats::Version>())->recommended->text() ==
        "2.15.4");
}

TEST_CASE("a hop waits for the compaction of logs that may contain rejected writes") {
  CHECK(rules::time_to_settle("2.10.29", "2.11.17") > std::chrono::minutes(3));
  CHECK(rules::time_to_settle("2.11.17", "2.12.15") > std::chrono::minutes(3));
  CHECK(rules::time_to_settle("2.10.18", "2.10.29").count() == 0);
  CHECK(rules::time_to_settle("2.12.15", "2.14.7").count() == 0);
}

TEST_CASE("no hop of the recommended path has a risk, and the direct upgrade names that path") {
  const auto plain = cluster("2.9.10", "2.15.1");
  for (const auto& facts : {plain, with(plain, kMirror)}) {
    const auto direct = rules::evaluate_upgrade(rules::built_in_rules(), facts);
    CHECK(findings::with_id(direct, "series-skipped").at(0).remedy ==
          "Follow the path 2.9.10 → 2.9.25 → 2.10.29 → 2.11.17 → 2.12.15 → 2.14.11 → 2.15.1.");
    const auto path = base::split("2.9.10 " + recommended_for(facts) + " 2.15.1", ' ');
    for (std::size_t i = 1; i < path.size(); ++i)
      CHECK(problems(rules::facts_of_hop(facts, path[i - 1], path[i])).empty());
  }
}
