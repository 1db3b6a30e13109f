// SPDX-License-Identifier: Apache-2.0
#include "rules/advice.h"
#include "tests/unit/rules/rules_fixture.h"

using namespace rules_fixture;

namespace {

using Releases = std::vector<nats::Version>;

rules::Advice advice_for(const std::string& running,
                         const base::Result<Releases>& listed = Releases()) {
  return rules::advise(rules::built_in_rules(), cluster(running, running), listed).value();
}

bool is_affected(const std::string& running, const std::string& id) {
  return std::ranges::count(advice_for(running).advisories, id, &rules::Advisory::id) == 1;
}

}  // namespace

TEST_SUITE("rules: catalog") {
  TEST_CASE("a withdrawn release is a risk as a target, but not for a restart") {
    for (const auto* release :
         {"2.10.28", "2.11.2", "2.12.5", "2.12.7", "2.12.10", "2.12.14", "2.14.4"}) {
      CAPTURE(release);
      CHECK(verdict(cluster("2.10.27", release), "defective-release") == "risk");
      CHECK(verdict(cluster(release, release), "defective-release") == "");
    }
    for (const auto* release : {"2.10.29", "2.11.3", "2.12.6", "2.12.11"})
      CHECK(verdict(cluster("2.10.27", release), "defective-release") == "");
  }

  TEST_CASE("no series ends with a defective release") {
    for (const auto& series : rules::built_in_rules().series)
      CHECK_FALSE(rules::built_in_rules().is_defective(series.last));
  }

  TEST_CASE("a restart of 2.12.5 is a risk unless its snapshots are synchronous") {
    for (const auto* target : {"2.12.5", "2.12.15"}) {
      const auto facts = cluster("2.12.5", target);
      CHECK(verdict(facts, "lost-consumers") == "risk");
      CHECK(verdict(with_config(facts, "jetstream { meta_compact_sync: true }"),
                    "lost-consumers") == "");
    }
    CHECK(verdict(cluster("2.12.6", "2.12.15"), "lost-consumers") == "");
  }

  TEST_CASE("a series missing from the catalog is a risk, but a later patch release is not") {
    CHECK(verdict(core("2.15.1", "3.0.0"), "unknown-release") == "risk");
    CHECK(verdict(core("2.12.15", "2.13.0"), "unknown-release") == "risk");
    CHECK(verdict(core("2.99.0", "2.15.1"), "unknown-release") == "risk");
    CHECK(verdict(core("2.15.40", "2.15.1"), "unknown-release") == "");
    CHECK(verdict(core("2.15.1", "2.15.40"), "unknown-release") == "");
    CHECK(verdict(core("3.0.0", "3.0.0"), "unknown-release") == "");
  }

  TEST_CASE("removed KV keys can reappear if an older version rebuilds the index") {
    const auto bucket = stream("APP/KV_A", R"({"storage":"file","max_msgs_per_subject":1})");
    const auto expiring =
        stream("APP/KV_B", R"({"storage":"file","max_msgs_per_subject":1,"allow_msg_ttl":true})");
    CHECK(problems(with(cluster("2.14.5", "2.12.15"), bucket)) == Ids{"old-values-reappear"});
    CHECK(problems(with(cluster("2.12.15", "2.14.5"), expiring)) == Ids{"no-rollback"});
    CHECK(problems(with(cluster("2.12.15", "2.14.5"), bucket)).empty());
    CHECK(verdict(with(cluster("2.12.15", "2.14.5"), bucket), "keys-after-rollback") != "");
    CHECK(verdict(with(cluster("2.12.15", "2.14.5"), kStream), "keys-after-rollback") == "");
    CHECK(problems(with(cluster("2.15.1", "2.14.7"), expiring)).empty());
    CHECK(problems(with(cluster("2.14.5", "2.12.15"), kStream)).empty());
  }

  TEST_CASE("the advice is the last release of the nearest supported series") {
    CHECK(advice_for("2.10.27").recommended->text() == "2.15.4");
    CHECK_FALSE(advice_for("2.10.27").series->is_supported);
    CHECK(advice_for("2.15.1").recommended->text() == "2.15.4");
    CHECK_FALSE(advice_for("2.15.4").recommended);
    CHECK_FALSE(advice_for("2.15.9").recommended);
    CHECK_FALSE(advice_for("3.0.0").recommended);
    CHECK(advice_for("3.0.0").series == nullptr);
  }

  TEST_CASE("the list of releases adds patches to the advice, but no unknown series") {
    const auto advice = advice_for("2.15.4", Releases{{2, 14, 12}, {2, 15, 6}, {2, 16, 0}});
    CHECK(advice.recommended->text() == "2.15.6");
    CHECK(advice.newest->text() == "2.16.0");
    CHECK_FALSE(rules::built_in_rules().has_reviewed(*advice.recommended));
    CHECK(rules::built_in_rules().has_reviewed({2, 15, 4}));
    CHECK(advice_for("2.15.1", Releases{{2, 15, 2}}).recommended->text() == "2.15.4");
  }

  TEST_CASE("a patch number that was never tagged is no release") {
    const auto releases = rules::built_in_rules().releases();
    CHECK_FALSE(std::ranges::contains(releases, nats::Version{2, 11, 13}));
    CHECK(std::ranges::contains(releases, nats::Version{2, 11, 14}));
  }

  TEST_CASE("the advice has the defects and advisories of the running release") {
    CHECK(advice_for("2.12.8").defects.starts_with("2.12.8 "));
    CHECK(advice_for("2.12.11").defects.empty());
    CHECK(is_affected("2.10.26", "CVE-2025-30215"));
    CHECK(is_affected("2.11.0", "CVE-2025-30215"));
    CHECK_FALSE(is_affected("2.10.27", "CVE-2025-30215"));
    CHECK(advice_for("2.10.26").advisories.front()->severity == "critical");
    CHECK(advice_for("2.15.4").advisories.empty());
    CHECK(problems(core("2.10.26", "2.10.26")).empty());
  }
}
