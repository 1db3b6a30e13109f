// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_parser.h"
#include "rules/evaluate_rules.h"
#include "rules/rule_reader.h"

#include <optional>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

// Facts about clusters, and the findings of the built-in rules.
namespace rules_fixture {

using rules::AssetFacts;
using rules::Direction;
using rules::Facts;
using rules::Severity;

inline nats::ConfigValue config(const std::string& text) {
  auto parsed = nats::parse_config(text, "t.conf");
  REQUIRE(parsed);
  return *std::move(parsed);
}

// Three servers of one release and a target release, with or without JetStream.
inline Facts cluster(const std::string& runs, const std::string& target, bool jetstream = true) {
  Facts facts{.target = target, .assets = std::vector<AssetFacts>()};
  for (const auto* name : {"A", "B", "D"}) {
    facts.servers.push_back({.name = name,
                             .cluster = "demo",
                             .version = runs,
                             .jetstream = jetstream,
                             .config = config("server_name: x\n")});
  }
  return facts;
}

inline Facts core(const std::string& runs, const std::string& target) {
  return cluster(runs, target, false);
}

inline Facts with(Facts facts, const AssetFacts& asset) {
  facts.assets->push_back(asset);
  return facts;
}

inline Facts with_config(Facts facts, const std::string& text) {
  for (auto& server : facts.servers)
    server.config = config(text);
  return facts;
}

inline std::optional<rules::Finding> finding(const Facts& facts,
                                             const std::string& rule,
                                             Direction direction = Direction::upgrade) {
  for (auto& found : rules::evaluate_rules(rules::built_in_rules(), facts)) {
    if (found.rule == rule && found.direction == direction) return found;
  }
  return std::nullopt;
}

// Returns "error", "warning", "note", or "" if the rule does not apply.
inline std::string verdict(const Facts& facts,
                           const std::string& rule,
                           Direction direction = Direction::upgrade) {
  REQUIRE_MESSAGE(rules::built_in_rules().find(rule), rule);
  const auto found = finding(facts, rule, direction);
  if (!found) return "";
  return found->severity == Severity::error     ? "error"
         : found->severity == Severity::warning ? "warning"
                                                : "note";
}

inline std::string rollback_finding(const Facts& facts, const std::string& rule) {
  return verdict(facts, rule, Direction::rollback);
}

inline std::set<std::string> blocks(const Facts& facts) {
  std::set<std::string> ids;
  for (const auto& found : rules::evaluate_rules(rules::built_in_rules(), facts)) {
    if (found.severity == Severity::error) ids.insert(found.rule);
  }
  return ids;
}

inline const AssetFacts kMirror{.name = "APP > COPY", .replicas = 3, .mirror = true};
inline const AssetFacts kStream{.name = "APP > ORDERS", .replicas = 3};
inline const char* const kFlagOff = "feature_flags { js_raft_delete_range: false }\n";
}  // namespace rules_fixture
