// SPDX-License-Identifier: Apache-2.0
#include "rules/advisories.h"

#include "tests/unit/rules/rules_fixture.h"

#include <doctest/doctest.h>

using namespace rules_fixture;

TEST_SUITE("rules: advisories") {
  TEST_CASE("an upgrade is a risk only if it adds a high or critical advisory") {
    CHECK(verdict(cluster("2.11.17", "2.12.3"), "advisory-added") == "risk");
    CHECK(verdict(cluster("2.12.15", "2.14.0"), "advisory-added") == "risk");
    CHECK(verdict(cluster("2.11.17", "2.12.15"), "advisory-added") == "");
    CHECK(verdict(cluster("2.10.29", "2.11.1"), "advisory-added") == "");
    CHECK(verdict(cluster("2.12.15", "2.11.17"), "advisory-added") == "");
  }

  TEST_CASE("an advisory that one server already has is not added") {
    const auto change = rules::compare_advisories(
        rules::built_in_rules(), {{2, 11, 17}, {2, 12, 3}}, nats::Version{2, 12, 3});
    CHECK(change.introduced.empty());
  }

  TEST_CASE("a fix is named for each affected range") {
    const auto& catalog = rules::built_in_rules();
    const auto spans = catalog.spans_of(rules::find_advisory(catalog, "CVE-2026-58213")->affects);
    REQUIRE(spans.size() == 2);
    CHECK(spans.front().last.text() == "2.12.8");
    CHECK(spans.front().next == nats::Version{2, 12, 9});
    CHECK(spans.back().first == spans.back().last);
    CHECK(spans.back().next == nats::Version{2, 14, 1});
  }

  TEST_CASE("the smallest upgrade without advisories stays in the series if it can") {
    auto catalog = rules::built_in_rules();
    const auto smallest = [&](const std::string& running) {
      return rules::first_release_without_advisories(catalog, cluster(running, running));
    };
    CHECK(smallest("2.12.3") == nats::Version{2, 15, 4});
    std::erase_if(catalog.advisories,
                  [](const auto& one) { return one.id.starts_with("commit-"); });
    CHECK(smallest("2.12.3") == nats::Version{2, 12, 12});
    CHECK(smallest("2.10.29") == nats::Version{2, 12, 12});
    CHECK(smallest("2.14.1") == nats::Version{2, 14, 3});
  }
}
