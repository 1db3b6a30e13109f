// SPDX-License-Identifier: Apache-2.0
#include "actions/preflight.h"

#include "actions/action_factories.h"
#include "actions/check_certificates.h"
#include "actions/check_streams.h"
#include "actions/complete_releases.h"
#include "actions/config_digest.h"
#include "actions/manual_commands.h"
#include "base/text.h"

#include <algorithm>
#include <set>

namespace actions {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

void append(std::vector<Finding>& to, std::vector<Finding> more) {
  for (auto& finding : more)
    to.push_back(std::move(finding));
}

// Returns whether a compatibility rule covers the error of a config test. The rule names the key
// that the binary rejects, reports it once for all servers, and has a hint: "B.conf:3:1: unknown
// field "feature_flags"" and "… B: feature_flags, …".
bool is_covered_by_rule(const Finding& finding, const std::vector<Finding>& rules) {
  constexpr std::string_view kUnknown = "unknown field \"";
  const auto at = finding.what.find(kUnknown);
  if (at == std::string::npos) return false;
  const auto key = finding.what.substr(at + kUnknown.size());
  const auto rule_item = finding.node + ": " + key.substr(0, key.find('"'));
  return std::any_of(rules.begin(), rules.end(), [&](const Finding& rule) {
    return rule.severity == Severity::error && rule.what.find(rule_item) != std::string::npos;
  });
}

// A missing include file fails every check that reads the config. Keeps one finding per member.
void merge_include_errors(std::vector<Finding>& findings, const gates::ServerConfigs& configs) {
  std::set<std::string> reported;
  std::vector<Finding> kept;
  for (auto& finding : findings) {
    const bool is_include_error = finding.severity == Severity::error &&
                                  finding.what.find("parsing include file") != std::string::npos;
    const auto config = configs.find(finding.node);
    if (is_include_error && config == configs.end() && !reported.empty()) continue;
    if (is_include_error && config != configs.end() && !config->second) {
      if (!reported.insert(finding.node).second) continue;
      finding.hint = "restore or correct that file";
    }
    kept.push_back(std::move(finding));
  }
  findings = std::move(kept);
}

Result<void> apply(Context& context) {
  const auto now = context.poller.poll_now();
  const auto steps = context.steps ? *context.steps : playbook::Steps();
  const auto streams = check_streams(context.plan, steps, now, &context.poller);
  auto findings = preflight(streams.plan,
                            now,
                            context.executors,
                            {playbook::release_of(context.step), reloads_config(steps)},
                            &context.poller);
  append(findings, streams.findings);
  append(findings, check_members(context.plan, context.poller));
  append(findings, check_monitoring(context.plan, context.poller));
  std::vector<std::string> errors;
  for (const auto& finding : findings) {
    if (finding.severity == Severity::error) errors.push_back(finding.sentence());
  }
  // If there are errors, only they are reported.
  if (!errors.empty()) return Error(ErrorCode::refused, base::join(errors, "\n"));
  for (const auto& finding : findings) {
    if (finding.severity == Severity::warning) context.add_note("warning: " + finding.sentence());
  }
  return {};
}

Lines manual_commands(const plan::Plan& plan, const playbook::Step&) {
  const auto& release = plan.release;
  Lines lines;
  if (!release.binary.empty())
    lines.push_back(quoted(release.binary.string()) + " -v   # " + release.version);
  for (const auto& node : plan.nodes) {
    lines.push_back(curl(node, "/varz") + "   # server_name " + node.name);
    lines.push_back(curl(node, "/routez") + "   # a route to every other node");
    if (!node.config.empty()) lines.push_back(manual_config_test(plan.release_of(node), node));
  }
  return lines;
}

}  // namespace

std::string Finding::sentence() const {
  auto text = node.empty() ? what : node + ": " + what;
  if (!hint.empty()) text += " (" + hint + ")";
  if (!rule.empty()) text += " [" + rule + (source.empty() ? "" : ": " + source) + "]";
  return text;
}

bool any_error(const std::vector<Finding>& findings) {
  return std::any_of(findings.begin(), findings.end(), [](const Finding& finding) {
    return finding.severity == Severity::error;
  });
}

std::vector<Finding> merge_unreachable_findings(std::vector<Finding> findings) {
  std::vector<Finding> result;
  for (auto at = findings.begin(); at != findings.end(); ++at) {
    const bool is_repeated = std::any_of(std::next(at), findings.end(), [&](const Finding& later) {
      return later.node == at->node && later.what == at->what;
    });
    if (!is_repeated) result.push_back(std::move(*at));
  }
  return result;
}

bool reloads_config(const playbook::Steps& steps) {
  return playbook::has_effect(steps, playbook::Effect::reloads_config);
}

// NOLINTNEXTLINE(readability-function-size): the inputs of every check
std::vector<Finding> preflight(plan::Plan plan,
                               const monitor::Snapshot& now,
                               Executors& executors,
                               Rollout rollout,
                               const monitor::Poller* poller,
                               const exec::DownloadOptions& options) {
  const auto configs = gates::read_server_configs(plan);
  auto findings = check_cluster(plan, now, rollout.release);
  append(findings, complete_releases(plan, now, executors, options));
  append(findings, check_release_change(rollout.release, plan, now));
  append(findings, check_jetstream(plan, now, rollout.release));
  append(findings, check_users(plan, configs));
  append(findings, check_configs(plan, configs));
  append(findings, check_config_changes(plan, now, configs, poller));
  append(findings,
         check_hosts(plan, now, executors, configs, rollout.reloads_config ? poller : nullptr));
  auto release_findings = check_release(plan, executors);
  const auto rule_findings = check_versions(plan, now, executors, configs);
  std::erase_if(release_findings,
                [&](const auto& finding) { return is_covered_by_rule(finding, rule_findings); });
  append(findings, std::move(release_findings));
  append(findings, rule_findings);
  append(findings, check_temp_node(plan, executors, configs));
  merge_include_errors(findings, configs);
  return merge_unreachable_findings(std::move(findings));
}

std::vector<Finding> check_next_config(const plan::Plan& plan,
                                       const std::string& node,
                                       Executors& executors,
                                       const playbook::Steps& steps,
                                       const monitor::Poller& poller) {
  const auto now = poller.latest();
  auto single = plan;
  std::erase_if(single.nodes, [&](const auto& other) { return other.name != node; });
  const auto& own = single.nodes.front();
  if (own.config.empty()) return {};
  const auto configs = gates::read_server_configs(single);
  auto findings = check_configs(single, configs);
  append(findings, check_config_changes(single, now, configs, &poller));
  if (const auto* sample = now.find(node); sample && sample->varz && configs.at(node)) {
    auto& executor = *executors.at(node);
    const auto& config = *configs.at(node);
    const auto* verifier = reloads_config(steps) ? &poller : nullptr;
    append(findings, check_modified_files(plan, own, executor, *sample->varz, config, verifier));
    append(findings, check_certificates(plan, own, executor, *sample->varz, config));
  }
  const auto error = find_config_error(single, own, executors.at(node).get());
  if (!error.empty()) findings.push_back({node, error, "correct its config"});
  return findings;
}

Action preflight_action() {
  return {.name = "preflight", .apply = apply, .manual_commands = manual_commands};
}

}  // namespace actions
