// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/version_facts.h"
#include "cluster/raft_groups.h"
#include "rules/evaluate_rules.h"
#include "rules/rule_reader.h"

#include <algorithm>

#include <fmt/core.h>

namespace checks {

namespace {

Severity severity_of(rules::Severity severity) {
  switch (severity) {
    case rules::Severity::error:
      return Severity::error;
    case rules::Severity::warning:
      return Severity::warning;
    case rules::Severity::note:
      break;
  }
  return Severity::note;
}

Finding finding_of(const rules::Finding& found, std::size_t servers) {
  const bool all = found.servers.size() == servers;
  auto what =
      found.direction == rules::Direction::rollback ? "rollback: " + found.message : found.message;
  if (found.accepted) what += "; accepted by the plan";
  return {all ? "" : base::join(found.servers, ", "),
          std::move(what),
          found.hint,
          severity_of(found.severity),
          found.rule,
          found.source};
}

// Returns whether a more specific rule about a config key covers the error of the config test.
bool is_covered_by_specific_rule(const rules::Finding& found,
                                 const std::vector<rules::Finding>& all) {
  return found.rule == "conf-refused" &&
         std::any_of(all.begin(), all.end(), [&](const rules::Finding& other) {
           const auto* rule = rules::built_in_rules().find(other.rule);
           return other.rule != found.rule && rule && rule->kind == rules::Kind::config_key &&
                  other.direction == found.direction && other.servers == found.servers;
         });
}

bool has_grown(const cluster::RaftGroupView& stream, const cluster::NodeBaseline& before) {
  std::uint64_t last_seq = 0;
  if (before.jetstream && before.jetstream->streams.contains(stream.stream_key()))
    last_seq = before.jetstream->streams.at(stream.stream_key()).last_seq;
  return std::ranges::any_of(stream.replicas, [&](const auto& replica) {
    return replica.stream->state.last_seq > last_seq;
  });
}

}  // namespace

std::string rollback_blocker(const plan::Plan& plan,
                             const cluster::Snapshot& now,
                             const std::string& node,
                             const cluster::NodeBaseline& before) {
  auto facts = version_facts(plan, now, config::read_server_configs({plan.find(node)}));
  facts.requires_rollback = true;
  // The streams of unresponsive servers are unknown now; `check` evaluated them when all servers
  // responded.
  if (!facts.assets) facts.assets.emplace();
  std::erase_if(facts.servers, [&](const auto& server) { return server.name != node; });
  for (auto& server : facts.servers) {
    server.version = before.version;
    server.jetstream = before.has_jetstream;
  }
  for (const auto& found : rules::evaluate_rules(rules::built_in_rules(), facts)) {
    const auto* rule = rules::built_in_rules().find(found.rule);
    if (found.direction == rules::Direction::rollback && rule->kind == rules::Kind::downgrade &&
        found.severity == rules::Severity::error)
      return found.message;
  }
  return {};
}

std::string find_late_incompatibility(const plan::Plan& plan,
                                      const playbook::Steps& steps,
                                      const cluster::Snapshot& now,
                                      const cluster::Baseline& before) {
  auto facts = version_facts(plan, now, config::read_server_configs(plan));
  if (!facts.assets) return {};  // the verification reports that
  const auto baseline = before.find(cluster::kWholeCluster);
  const bool compares = playbook::has_effect(steps, playbook::Effect::reads_replicas);
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    const auto asset = std::ranges::find(
        *facts.assets, group.account + " > " + group.stream, &rules::AssetFacts::name);
    if (!group.consumer.empty() || asset == facts.assets->end()) continue;
    if (compares &&
        plan::matches_asset(plan.policy.jetstream.verify_content, group.account, group.stream)) {
      facts.assets->erase(asset);
    } else if (baseline != before.end() && has_grown(group, baseline->second)) {
      asset->uses.insert("publishers");  // even if they are gone by now
    }
  }
  for (auto& server : facts.servers) {
    if (const auto at = before.find(server.name); at != before.end())
      server.version = at->second.version;
  }
  const auto findings = rules::evaluate_rules(rules::built_in_rules(), facts);
  facts.assets->clear();
  const auto without_streams = rules::evaluate_rules(rules::built_in_rules(), facts);
  for (const auto& found : findings) {
    if (found.severity == rules::Severity::error &&
        rules::built_in_rules().find(found.rule)->kind == rules::Kind::mixed_mesh &&
        std::ranges::find(without_streams, found.rule, &rules::Finding::rule) ==
            without_streams.end())
      return fmt::format(
          "{} [{}]; compare the replicas: add the streams to policy.jetstream.verify_content and "
          "repeat the upgrade",
          found.message,
          found.rule);
  }
  return {};
}

// nats-server logs "Starting JetStream" before it opens a store. Missing output proves nothing,
// since the server may log to a file; neither does a crash.
bool exited_before_opening_store(const std::string& last_output, std::uint64_t pid_before) {
  const std::string previous = "[" + std::to_string(pid_before) + "] ";
  const auto begin = pid_before <= 1 ? std::string::npos : last_output.rfind(previous);
  const auto line = begin == std::string::npos ? begin : last_output.find('\n', begin);
  if (begin != std::string::npos && line == std::string::npos) return false;
  const auto own =
      base::trim(std::string_view(last_output).substr(line == std::string::npos ? 0 : line));
  const auto has = [&](std::string_view word) { return own.find(word) != std::string_view::npos; };
  return !own.empty() && !has("JetStream") && !has("panic") && !has("goroutine") &&
         !has("fatal error");
}

std::vector<Finding> check_versions(const plan::Plan& plan,
                                    const cluster::Snapshot& now,
                                    Executors& executors,
                                    const config::ServerConfigs& configs) {
  std::vector<Finding> findings;
  auto facts = version_facts(plan, now, configs);
  test_running_binaries(facts, plan, executors, findings);
  const auto results = rules::evaluate_rules(rules::built_in_rules(), facts);
  for (const auto& found : results) {
    if (!is_covered_by_specific_rule(found, results))
      findings.push_back(finding_of(found, facts.servers.size()));
  }
  return findings;
}

}  // namespace checks
