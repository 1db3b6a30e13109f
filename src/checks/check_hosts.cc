// SPDX-License-Identifier: Apache-2.0
#include "checks/check_certificates.h"
#include "checks/check_files.h"
#include "checks/config_digest.h"
#include "checks/next_start.h"
#include "checks/preflight.h"
#include "cluster/snapshot_summary.h"
#include "config/server_config.h"
#include "config/server_settings.h"
#include "platform/for_each_node_parallel.h"
#include "platform/platform.h"
#include "release/binary_version.h"

#include <fmt/core.h>

namespace checks {

namespace {

// The size of the previous and the new binary.
std::uint64_t release_bytes(const plan::Release& release) {
  std::error_code failed;
  const auto size = plan::fs::file_size(release.binary, failed);
  return failed ? 0 : 2 * size;
}

// A running node and the config of its next start.
struct NodeState {
  const plan::Plan& plan;
  const plan::Node& node;
  const cluster::Snapshot& now;
  platform::Executor& executor;
  const platform::Facts& facts;
  const nats::ConfigValue& config;
  const cluster::Poller* poller;
};

void check_resources(std::vector<Finding>& findings, const NodeState& state) {
  const auto& [plan, node, now, executor, facts, config, poller] = state;
  const auto* sample = now.find(node.name);
  if (!sample || !sample->varz || !facts.running) return;  // a separate finding

  for (const auto& more :
       {check_modified_files(plan, node, executor, *sample->varz, config, poller),
        check_certificates(plan, node, executor, *sample->varz, config),
        check_directories(node, executor, *sample, config)})
    findings.insert(findings.end(), more.begin(), more.end());
  const bool has_clients = std::any_of(now.nodes.begin(), now.nodes.end(), [](const auto& one) {
    return cluster::client_count(one.second) > 0;
  });
  // It does not need more resources than it has.
  if (!cluster::has_jetstream(*sample) && !has_clients) return;
  const auto resources = executor.resources(
      facts.running->id, config::jetstream_options(config).store_dir, node.executor.dir);
  const auto release = nats::Version::parse(plan.release.version);
  const auto& staged = facts.releases;
  const bool is_staged =
      std::find(staged.begin(), staged.end(), plan.release.version) != staged.end();
  const NextStart next{.plan = plan,
                       .node = node,
                       .config = config,
                       .now = now,
                       .sample = *sample,
                       .resources = resources ? *resources : platform::Resources(),
                       .release_bytes = is_staged ? 0 : release_bytes(plan.release_of(node)),
                       .release = release ? std::optional(*release) : std::nullopt};
  for (auto& finding : check_next_start(next))
    findings.push_back(std::move(finding));
}

// Runs all checks of one host.
// NOLINTNEXTLINE(readability-function-size): the inputs of every check
std::vector<Finding> check_host(const plan::Plan& plan,
                                const plan::Node& node,
                                const cluster::Snapshot& now,
                                platform::Executor& executor,
                                const base::Result<nats::ConfigValue>& config,
                                const cluster::Poller* poller) {
  std::vector<Finding> findings;
  const auto facts = executor.facts();
  if (!facts) return {};
  if (config) {
    for (auto& finding : check_store(plan, node, *facts, *config, now))
      findings.push_back(std::move(finding));
    check_resources(findings, {plan, node, now, executor, *facts, *config, poller});
  }
  return findings;
}

}  // namespace

std::vector<Finding> check_hosts(const plan::Plan& plan,
                                 const cluster::Snapshot& now,
                                 Executors& executors,
                                 const config::ServerConfigs& configs,
                                 const cluster::Poller* poller) {
  std::vector<Finding> findings;
  std::vector<const plan::Node*> nodes;
  std::map<std::string, std::vector<Finding>> found;
  for (const auto& node : plan.nodes) {
    if (executors.contains(node.name)) {
      nodes.push_back(&node);
      found[node.name];
    } else {
      findings.push_back({node.name, "no executor for its host"});
    }
  }
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    found.at(node.name) =
        check_host(plan, node, now, *executors.at(node.name), configs.at(node.name), poller);
  });
  for (const auto* node : nodes) {
    for (auto& finding : found[node->name])
      findings.push_back(std::move(finding));
  }
  return findings;
}

std::string find_config_error(const plan::Plan& plan,
                              const plan::Node& node,
                              platform::Executor* executor) {
  auto binary = plan.release_of(node).binary;
  if (binary.empty() && !platform::traits_of(node.executor).has_foreign_paths) {
    // It runs the release already, or has it staged.
    const auto facts =
        executor ? executor->facts() : base::Result<platform::Facts>(platform::Facts{});
    if (facts && facts->running) binary = facts->running->binary;
  }
  if (platform::traits_of(node.executor).has_foreign_paths) {
    // The config and the files that it refers to are on the node's host. The test runs there if the
    // release is staged already; otherwise staging runs it.
    const auto staged =
        executor ? executor->program(plan.release.version) : base::Result<plan::fs::path>(binary);
    if (!staged) return {};
    binary = *staged;
  }
  if (binary.empty()) return {};  // a separate finding
  return config_error(executor, node, binary, plan.release.version);
}

std::vector<Finding> check_release(const plan::Plan& plan, Executors& executors) {
  std::vector<Finding> findings;
  if (!plan.release.binary.empty() && !release::version_of(plan.release.binary)) return {};
  std::vector<const plan::Node*> nodes;
  std::map<std::string, std::vector<Finding>> found;
  for (const auto& node : plan.nodes) {
    nodes.push_back(&node);
    found[node.name];
  }
  platform::for_each_node_parallel(nodes, [&](const plan::Node& node) {
    const auto at = executors.find(node.name);
    auto* executor = at == executors.end() ? nullptr : at->second.get();
    auto& own = found.at(node.name);
    const auto error = find_config_error(plan, node, executor);
    if (!error.empty())
      own.push_back({node.name, error, "correct the config so that both releases accept it"});
  });
  for (const auto* node : nodes) {
    for (auto& finding : found.at(node->name))
      findings.push_back(std::move(finding));
  }
  return findings;
}

}  // namespace checks
