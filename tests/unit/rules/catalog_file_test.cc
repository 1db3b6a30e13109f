// SPDX-License-Identifier: Apache-2.0

// A catalog that is newer than natsctl.
#include "base/files.h"
#include "base/text.h"
#include "rules/behavior.h"
#include "rules/catalog.h"
#include "rules/reload_prediction.h"
#include "tests/project_paths.h"
#include "tests/unit/rules/rules_fixture.h"

#include <filesystem>
#include <set>

namespace {

base::Result<rules::Rules> read_edited(const std::string& from, const std::string& to) {
  const std::string text(rules::built_in_text());
  REQUIRE(text.contains(from));
  return rules::read_catalog("new.yaml", base::replace_all(text, from, to));
}

// Returns the findings that a catalog with one more rule adds for an upgrade to 2.15.4.
findings::Findings findings_with_rule(const std::string& rule,
                                      const std::string& severity = "error") {
  const auto catalog = read_edited(
      "\nincompatibilities:\n",
      "\nincompatibilities:\n  - { id: new-bug, severity: " + severity +
          ", why: W., remedy: R., explanation: E., source: S, rules: [{ what: It breaks., " + rule +
          " }] }\n");
  REQUIRE_MESSAGE(catalog, (catalog ? "" : catalog.error().what));
  return rules::evaluate_rules(*catalog, rules_fixture::cluster("2.15.3", "2.15.4"));
}

// Returns each name that follows `prefix` in the sources, up to the next quote.
std::set<std::string> names_in_sources(const std::string& prefix) {
  std::set<std::string> names;
  for (const auto& file :
       std::filesystem::recursive_directory_iterator(support::in_project("src"))) {
    if (file.path().extension() != ".cc") continue;
    const auto text = base::read_or_empty(file.path());
    for (auto at = text.find(prefix); at != std::string::npos; at = text.find(prefix, at + 1)) {
      const auto begin = text.find('(', at) + 1;
      if (text[begin] == '"')
        names.insert(text.substr(begin + 1, text.find('"', begin + 1) - begin - 1));
    }
  }
  return names;
}

}  // namespace

TEST_SUITE("rules: catalog file") {
  TEST_CASE("the sources ask for exactly the behaviors of the catalog") {
    std::set<std::string> listed;
    for (const auto& [name, range] : rules::built_in_rules().behaviors)
      listed.insert(name);
    auto asked = names_in_sources("Behavior(");
    std::erase_if(asked, [&](const auto& name) { return listed.contains(name); });
    CHECK(base::join({asked.begin(), asked.end()}, ", ") == "");
    auto mentioned = names_in_sources("Behavior");
    std::erase_if(listed, [&](const auto& name) { return mentioned.contains(name); });
    CHECK(base::join({listed.begin(), listed.end()}, ", ") == "");
  }

  TEST_CASE("a behavior is described by the releases that have it") {
    CHECK(rules::with_releases("{kick-request}; {slow-shutdown}; {snapshots-omit-consumers}") ==
          "2.10 and later; 2.15.0 to 2.15.3; 2.12.5");
    CHECK(rules::Behavior("lame-duck-stops-jetstream").releases() ==
          "versions before 2.14.10 and 2.15.0 to 2.15.2");
  }

  TEST_CASE("a file changes a behavior, and one that it lacks stays as it is") {
    const auto catalog = read_edited(R"(kick-request: ">=2.10")", R"(kicks-twice: ">=2.16")");
    REQUIRE(catalog);
    CHECK(catalog->behaviors.at("kick-request").contains({2, 10, 0}));
    CHECK(catalog->unknown == std::vector<std::string>{"the behavior 'kicks-twice'"});

    const rules::CatalogScope scope(
        *read_edited(R"(slow-shutdown: ">=2.15 <2.15.4")", R"(slow-shutdown: ">=2.15.4")"));
    CHECK(rules::Behavior("slow-shutdown").is_in("2.15.4"));
  }

  TEST_CASE("a new rule is evaluated") {
    const auto found = findings_with_rule("kind: upgrade, when: { jetstream: clustered }");
    CHECK(support::problem_ids(found) == support::Ids{"new-bug"});
  }

  TEST_CASE("a rule that is not understood is reported, unless the rest of it does not hold") {
    for (const std::string rule : {"kind: sideways",
                                   "kind: upgrade, unless: { jetstream: on }",
                                   "kind: upgrade, when: { moon: full }",
                                   "kind: upgrade, when: { jetstream: standalone }",
                                   "kind: upgrade, when: { stream: { max_age: '<5' } }"}) {
      CAPTURE(rule);
      const auto found = findings_with_rule(rule);
      REQUIRE(found.size() == 1);
      CHECK(found.front().id == "unknown-rule");
      CHECK(found.front().subject == "new-bug");
      CHECK(found.front().severity == findings::Severity::risk);
      CHECK(found.front().what.ends_with("It breaks."));
      CHECK(findings_with_rule(rule, "note").front().severity == findings::Severity::note);
      CHECK(findings_with_rule(rule + ", to: '>=2.16'").empty());
    }
    CHECK(findings_with_rule("kind: upgrade, when: { moon: full, leaf_nodes: connected }").empty());
  }

  TEST_CASE("an unknown section is a note") {
    const auto catalog = read_edited("\nmilestones:", "\ndrain_bugs: [a]\nmilestones:");
    const auto found = rules::evaluate_rules(*catalog, rules_fixture::cluster("2.15.3", "2.15.4"));
    REQUIRE(found.size() == 1);
    CHECK(found.front().severity == findings::Severity::note);
    CHECK(found.front().what.contains("drain_bugs"));
  }

  TEST_CASE("a reload bug that is not understood takes effect, and says so") {
    const auto catalog = read_edited("\nreload_bugs:\n",
                                     "\nreload_bugs:\n  - { versions: '=2.15.4', when: { moon: "
                                     "full }, effect: restart, what: a bug }\n");
    const auto reasons = rules::predict_reload(*catalog, {.version = {2, 15, 4}}).restart_reasons;
    REQUIRE(reasons.size() == 1);
    CHECK(reasons.front().starts_with("a bug (unknown: "));
    CHECK(rules::predict_reload(*catalog, {.version = {2, 15, 3}}).restart_reasons.empty());
  }

  TEST_CASE("a newer format and a file that is no catalog are refused with a remedy") {
    CHECK(read_edited("\nformat: 1", "\nformat: 2").error().what.contains("update natsctl"));
    CHECK(rules::read_catalog("a", "nodes: []\n").error().what.contains("not a release catalog"));
    for (const auto* text : {"", "[]", "text", "format: 1\n"})
      CHECK_FALSE(rules::read_catalog("a", text));
  }
}
