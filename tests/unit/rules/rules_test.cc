// SPDX-License-Identifier: Apache-2.0

// Parsing and evaluation of compatibility rules, independent of their content.
#include "rules/descriptions.h"
#include "tests/unit/rules/rules_fixture.h"

using namespace rules_fixture;

TEST_SUITE_BEGIN("rules");

TEST_CASE("the built-in rules are valid and complete") {
  base::Problems mistakes;
  const auto read = rules::read_rules("rules.yaml", std::string(rules::built_in_text()), mistakes);
  CHECK(base::to_text(mistakes) == "");
  CHECK(read.unknown.empty());
  for (const auto* rows : {&read.reload_keys, &read.reload_bugs}) {
    for (const auto& row : *rows)
      CHECK(row.unknown.empty());
  }
  CHECK(rules::descriptions().size() == read.incompatibilities.size());
  for (const auto& incompatibility : read.incompatibilities) {
    const auto& description = incompatibility.description;
    CAPTURE(description.id);
    CHECK_FALSE(description.source.empty());
    std::vector texts = {description.why, description.explanation, incompatibility.remedy};
    for (const auto& rule : incompatibility.rules) {
      CHECK(rule.unknown.empty());
      texts.push_back(rule.what);
    }
    for (const auto& text : texts) {
      CHECK(text.ends_with('.'));
      CHECK(text.find("PR ") == std::string::npos);
    }
  }
}

TEST_CASE("all errors in a rules file are reported at once") {
  base::Problems mistakes;
  rules::read_rules(
      "r.yaml",
      "format: 1\nreviewed: 2026-01-01\nseries: []\nadvisories: []\n"
      "milestones: [{ since: 2.10, index: 1, api_level: 0 }]\n"
      "incompatibilities:\n"
      "  - { id: a, severity: note, why: s, remedy: w, explanation: e, source: x,\n"
      "      rules: [{ kind: sideways, what: s }] }\n"
      "  - { id: a, severity: warning, why: s, remedy: w, explanation: e, source: x,\n"
      "      rules: [{ kind: upgrade, what: s, from: about 2, when: { moon: full } }] }\n",
      mistakes);
  const auto text = base::to_text(mistakes);
  for (const auto* part : {"2.10", "no series", "behaviors", "about", "duplicate ID 'a'"}) {
    CAPTURE(part);
    CHECK(text.find(part) != std::string::npos);
  }
}

TEST_CASE("version ranges ignore suffixes, and omitted parts are 0") {
  const auto holds = [](const char* range, const char* version) {
    return rules::Range::parse(range)->contains(*nats::Version::parse(version));
  };
  CHECK(holds(">=2.10 <2.14.7", "2.10.0"));
  CHECK(holds(">=2.10 <2.14.7", "2.14.6"));
  CHECK_FALSE(holds(">=2.10 <2.14.7", "2.14.7"));
  CHECK_FALSE(holds(">=2.10 <2.14.7", "2.9.25"));
  CHECK(holds("<2.11.2 or >=2.12 <2.12.3", "2.12.2"));
  CHECK_FALSE(holds("<2.11.2 or >=2.12 <2.12.3", "2.11.9"));
  CHECK(holds(">=2.15", "2.15.0-RC.1"));
  CHECK(holds("=2.11.1", "2.11.1-binary"));
  CHECK(holds(">2.10 <=2.11.1", "2.11.1"));
  CHECK(holds("", "1.0.0"));
  CHECK_FALSE(rules::Range::parse("2.10"));
  CHECK_FALSE(rules::Range::parse(">=new"));
}

TEST_CASE("while a server is not responding, only the streams that the others report count") {
  auto facts = with(cluster("2.10.27", "2.15.1"), kMirror);
  const auto assets = *std::exchange(facts.assets, std::nullopt);
  CHECK(problems(facts) == problems(cluster("2.10.27", "2.15.1")));
  facts.seen_assets = assets;
  CHECK(names(facts, "raft-delete-range", assets.front().name));
}

TEST_CASE("a cluster that already runs both releases is not blocked") {
  auto half = with(cluster("2.10.27", "2.15.1"), kMirror);
  half.servers[0].version = "2.15.1";
  CHECK(problems(half).empty());
  CHECK(names(half, "mixed-versions", "APP/COPY"));
}

TEST_CASE("an unsafe rollback is a risk, or an error if the plan asks for a rollback") {
  auto facts = cluster("2.9.10", "2.10.27");
  CHECK(problems(facts) == Ids{"no-rollback"});
  CHECK(verdict(facts, "no-rollback") == "risk");
  facts.rollback = rules::Rollback::on_failure;
  CHECK(problems(facts) == Ids{"no-automatic-rollback"});
  CHECK(verdict(facts, "no-automatic-rollback") == "error");
  CHECK(problems(cluster("2.9.22", "2.10.27")).empty());
  CHECK(problems(core("2.9.10", "2.10.27")).empty());
}

TEST_CASE("rollback safety is not evaluated for a run that is itself a rollback") {
  auto facts = cluster("2.9.10", "2.10.27");
  facts.rollback = rules::Rollback::none;
  CHECK(problems(facts).empty());
}

TEST_CASE("a config that the running release rejects is a risk of its own") {
  auto facts = core("2.10.27", "2.15.1");
  facts.servers[1].config_errors["2.10.27"] = "b.conf:3:1: unknown field \"new\"";
  CHECK(problems(facts) == Ids{"config-blocks-rollback"});
  CHECK(names(facts, "config-blocks-rollback", "b.conf:3:1"));
}

TEST_CASE("all running releases and all rules of an ID yield one finding") {
  auto facts = cluster("2.9.10", "2.15.1");
  facts.servers[2].version = "2.10.27";
  CHECK(names(facts, "desired-state", "2.9.10"));
  CHECK(names(facts, "desired-state", "2.10.27"));
  CHECK(names(cluster("2.10.27", "2.15.1"), "series-skipped", "Nats-Expected-Last-Sequence"));
  CHECK(names(cluster("2.10.27", "2.15.1"), "series-skipped", "mirror"));
}

TEST_CASE("no rule blocks the same release or a patch upgrade") {
  CHECK(problems(cluster("2.10.27", "2.10.27")).empty());
  CHECK(problems(cluster("2.10.26", "2.10.27")).empty());
  CHECK(problems(with(cluster("2.15.0", "2.15.1"), kMirror)).empty());
}

// Scripts outside this repository accept exactly these.
TEST_CASE("an ordinary cluster with publishers has only the risks that follow from its releases") {
  const auto busy = stream(
      "APP/ORDERS", R"({"publishers":true,"retention":"limits","discard":"new","max_bytes":1000})");
  CHECK(problems(with(cluster("2.9.10", "2.10.27"), busy)) ==
        Ids{"duplicate-messages", "no-rollback"});
  CHECK(problems(with(cluster("2.10.27", "2.15.1"), busy)) == Ids{"series-skipped"});
  CHECK(verdict(with(cluster("2.9.10", "2.10.27"), busy), "duplicate-messages") == "risk");
  CHECK(verdict(cluster("2.10.27", "2.15.1"), "series-skipped") == "risk");
}

TEST_SUITE_END();
