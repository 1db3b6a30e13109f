// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "nats/config_parser.h"
#include "rules/evaluate_rules.h"
#include "rules/release_path.h"
#include "rules/rule_reader.h"
#include "tests/support/findings.h"

#include <stdexcept>
#include <string>
#include <vector>

#include <doctest/doctest.h>

// Facts about clusters, and the findings of the built-in rules.
namespace rules_fixture {

using rules::AssetFacts;
using rules::Facts;
using support::Ids;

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

inline base::Json json(const std::string& text) {
  auto parsed = base::Json::parse(text);
  if (!parsed) throw std::invalid_argument(text);  // also used outside of a test case
  return *std::move(parsed);
}

inline AssetFacts stream(const std::string& name, const std::string& settings) {
  return {.name = name, .settings = json(settings)};
}

// Returns the consumer C of the stream.
inline AssetFacts consumer(const AssetFacts& of, const std::string& settings) {
  return {.name = of.name + "/C", .settings = json(settings), .stream = of.name};
}

inline Facts with_config(Facts facts, const std::string& text) {
  for (auto& server : facts.servers)
    server.config = config(text);
  return facts;
}

inline findings::Findings evaluate(const Facts& facts) {
  return rules::evaluate_upgrade(rules::built_in_rules(), facts);
}

// Returns "error", "risk", "note", or "" if there is no finding with this ID.
inline std::string verdict(const Facts& facts, const std::string& id) {
  REQUIRE_MESSAGE(rules::built_in_rules().find(id), id);
  const auto found = findings::with_id(evaluate(facts), id);
  return found.empty() ? "" : findings::name_of(found.front().severity);
}

// Returns whether the finding with this ID names a stream, a release or a key.
inline bool names(const Facts& facts, const std::string& id, const std::string& name) {
  const auto found = findings::with_id(evaluate(facts), id);
  return found.size() == 1 &&
         (found.front().what + found.front().remedy).find(name) != std::string::npos;
}

inline Ids problems(const Facts& facts) {
  return support::problem_ids(evaluate(facts));
}

inline const AssetFacts kMirror =
    stream("APP/COPY", R"({"num_replicas":3,"mirror":{"name":"ORDERS"}})");
inline const AssetFacts kStream = stream("APP/ORDERS", R"({"num_replicas":3})");
inline const char* const kFlagOff = "feature_flags { js_raft_delete_range: false }\n";
}  // namespace rules_fixture
