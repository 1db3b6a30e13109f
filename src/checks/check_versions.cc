// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/version_checks.h"
#include "checks/version_facts.h"
#include "config/config_files.h"
#include "findings/not_checked.h"
#include "nats/version.h"
#include "platform/for_each_node_parallel.h"
#include "playbook/playbook.h"
#include "rules/catalog.h"
#include "rules/release_path.h"

#include <algorithm>
#include <mutex>

#include <fmt/core.h>

namespace checks {

namespace {

// Returns why the binary that the node runs rejects its config; empty if it accepts it.
base::Result<std::string> test_with_running_binary(const Input& input, const plan::Node& node) {
  const auto* host = input.host(node.name);
  if (node.config.empty() || !host || !host->running) return std::string();
  return config::find_rejection(*input.executors.at(node.name), node, host->running->binary);
}

// Tests each config with the running binary, and adds the results to `facts`. Returns a note for
// each test that could not run.
findings::Findings test_running_binaries(const Input& input, rules::Facts& facts) {
  findings::Findings untested;
  std::mutex mutex;
  platform::for_each_node_parallel(input.nodes, [&](const plan::Node& node) {
    auto& server = *std::ranges::find(facts.servers, node.name, &rules::ServerFacts::name);
    const auto running = nats::Version::parse(server.version);
    const auto target = nats::Version::parse(facts.target);
    if (!server.config || !running || !target || *running == *target) return;

    const auto error = test_with_running_binary(input, node);
    const std::lock_guard guard(mutex);
    if (!error) {
      untested.push_back(findings::kNotChecked.at(
          node.name,
          fmt::format("The config cannot be tested with the running version {}: {}.",
                      server.version,
                      error.error().what)));
    } else if (!error->empty()) {
      server.config_errors[running->text()] = base::trim(*error);
    }
  });
  std::ranges::sort(untested, {}, &findings::Finding::subject);
  return untested;
}

}  // namespace

findings::Findings check_versions(const Input& input) {
  findings::Findings found;
  auto facts = version_facts(input.plan, input.now, input.configs);
  if (input.phase == CheckPhase::before_rollback) {
    facts.rollback = rules::Rollback::none;
  } else {
    facts.restarts = playbook::has_effect(input.steps, playbook::Effect::restarts_server);
    found = test_running_binaries(input, facts);
  }
  findings::append(found, rules::evaluate_upgrade(rules::catalog(), facts));

  // A restart takes its version from the Pod template, so the template must follow the upgrade
  // path.
  const auto hops = rules::recommended_hops(rules::catalog(), facts);
  for (auto& finding : found) {
    if (finding.id == rules::kSeriesSkipped &&
        input.release_change == playbook::ReleaseChange::none && !hops.empty())
      finding.remedy = fmt::format("Set the Pod template to {} first.", hops.front().text());
  }
  return found;
}

}  // namespace checks
