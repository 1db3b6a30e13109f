// SPDX-License-Identifier: Apache-2.0

// Parsing and evaluation of compatibility rules, independent of their content.
#include "tests/rules/rules_fixture.h"

using namespace rules_fixture;

TEST_SUITE_BEGIN("rules");

TEST_CASE("the built-in rules are valid and complete") {
  base::Problems problems;
  const auto read = rules::read_rules("rules.yaml", std::string(rules::built_in_text()), problems);
  CHECK(base::to_text(problems) == "");
  CHECK(read.rules.size() > 40);
  for (const auto& rule : read.rules) {
    CAPTURE(rule.id);
    CHECK_FALSE(rule.message.empty());
    CHECK_FALSE(rule.hint.empty());
    CHECK_FALSE(rule.source.empty());
  }
}

TEST_CASE("every mistake in a file of rules is found") {
  base::Problems problems;
  rules::read_rules(
      "r.yaml",
      "milestones: [{ since: 2.10, index: 1, api_level: 0 }]\n"
      "rules:\n"
      "  - { id: a, kind: sideways, severity: note, message: s, hint: w, source: x }\n"
      "  - { id: a, kind: upgrade, severity: note, message: s, hint: w, source: x,\n"
      "      from: about 2, when: { moon: full } }\n",
      problems);
  const auto text = base::to_text(problems);
  for (const auto* part : {"2.10", "sideways", "about", "moon", "duplicate rule 'a'"}) {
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

TEST_CASE("streams that could not be seen count as if they were mirrors, and full") {
  auto facts = cluster("2.10.27", "2.15.1");
  facts.assets.reset();
  CHECK(blocks(facts) ==
        std::set<std::string>{"discard-new-full", "expected-sequence", "raft-delete-range"});
  CHECK(finding(facts, "raft-delete-range")->message.find("unknown") != std::string::npos);
}

TEST_CASE("a cluster that already runs both releases is not blocked") {
  auto half = with(cluster("2.10.27", "2.15.1"), kMirror);
  half.servers[0].version = "2.15.1";
  CHECK(verdict(half, "raft-delete-range") == "warning");
  CHECK(finding(half, "raft-delete-range")->servers == std::vector<std::string>{"B", "D"});
}

TEST_CASE("an unsafe rollback is a warning, or an error if the plan requires rollback") {
  auto facts = cluster("2.9.10", "2.10.27");
  CHECK(blocks(facts).empty());
  CHECK(rollback_finding(facts, "store-before-tombstones") == "warning");
  facts.requires_rollback = true;
  CHECK(rollback_finding(facts, "store-before-tombstones") == "error");
  CHECK(rollback_finding(cluster("2.9.22", "2.10.27"), "store-before-tombstones") == "");
  CHECK(rollback_finding(cluster("2.10.27", "2.10.27"), "store-before-tombstones") == "");
}

TEST_CASE("a config that the release's own test rejects is an error") {
  auto facts = core("2.10.27", "2.15.1");
  facts.servers[1].config_errors["2.10.27"] = "b.conf:3:1: unknown field \"new\"";
  CHECK(verdict(facts, "conf-refused") == "");
  CHECK(rollback_finding(facts, "conf-refused") == "error");
  CHECK(finding(facts, "conf-refused", Direction::rollback)->message.find("b.conf:3:1") !=
        std::string::npos);
}

TEST_CASE("an accepted warning becomes a note") {
  auto facts = cluster("2.11.9", "2.12.4");
  facts.accepted = {"strict-api"};
  CHECK(verdict(facts, "strict-api") == "note");
  CHECK(finding(facts, "strict-api")->accepted);
}

TEST_CASE("an error that can be accepted has a hint how") {
  auto facts = cluster("2.10.27", "2.15.1");
  const auto* how = "policy: { accept_rules: [raft-delete-range-possible] }";
  CHECK(finding(facts, "raft-delete-range-possible")->hint.find(how) != std::string::npos);
  facts.accepted = {"raft-delete-range-possible"};
  CHECK(finding(facts, "raft-delete-range-possible")->hint.find(how) == std::string::npos);
}

TEST_CASE("every running release is evaluated, without duplicate findings") {
  auto facts = core("2.9.10", "2.15.1");
  facts.servers[2].version = "2.10.27";
  int sigterm = 0;
  for (const auto& found : rules::evaluate_rules(rules::built_in_rules(), facts))
    sigterm += found.rule == "exit-code-of-sigterm" ? 1 : 0;
  CHECK(sigterm == 2);  // for 2.9.10 and for 2.10.27
  int routes = 0;
  for (const auto& found : rules::evaluate_rules(rules::built_in_rules(), facts))
    routes += found.rule == "routes-of-2.9" ? 1 : 0;
  CHECK(routes == 1);
}

TEST_CASE("no rule blocks the same release or a patch upgrade") {
  CHECK(blocks(cluster("2.10.27", "2.10.27")).empty());
  CHECK(blocks(cluster("2.10.26", "2.10.27")).empty());
  CHECK(blocks(with(cluster("2.15.0", "2.15.1"), kMirror)).empty());
}

TEST_SUITE_END();
