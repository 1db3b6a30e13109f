// SPDX-License-Identifier: Apache-2.0
#include "checks/preflight.h"

#include "base/text.h"
#include "checks/check_certificates.h"
#include "checks/check_streams.h"
#include "checks/config_digest.h"

#include <algorithm>
#include <set>

namespace checks {

namespace {

void append(std::vector<Finding>& to, std::vector<Finding> more) {
  for (auto& finding : more)
    to.push_back(std::move(finding));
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

bool reloads_config(const playbook::Steps& steps) {
  return playbook::has_effect(steps, playbook::Effect::reloads_config);
}

std::vector<Finding> check_next_config(const plan::Plan& plan,
                                       const std::string& node,
                                       Executors& executors,
                                       const playbook::Steps& steps,
                                       const cluster::Poller& poller) {
  const auto now = poller.latest();
  auto single = plan;
  std::erase_if(single.nodes, [&](const auto& other) { return other.name != node; });
  const auto& own = single.nodes.front();
  if (own.config.empty()) return {};
  const auto configs = config::read_server_configs(single);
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

}  // namespace checks
