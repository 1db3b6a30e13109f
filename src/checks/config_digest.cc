// SPDX-License-Identifier: Apache-2.0
#include "checks/config_digest.h"

#include "base/text.h"
#include "checks/loaded_config.h"
#include "config/server_args.h"
#include "config/server_config.h"
#include "platform/platform.h"

#include <optional>
#include <set>

#include <fmt/core.h>

namespace checks {

namespace {

constexpr base::nanoseconds kCommandTimeout = std::chrono::seconds(10);
constexpr std::size_t kDigestPrefix = 19;  // "sha256:" and the first 12 digits

bool is_self_contained(const std::string& config) {
  return config.find('$') == std::string::npos && config.find("include") == std::string::npos;
}

// Returns the digest of the config file as computed by the running binary.
std::string digest_of_file(platform::Executor& executor, const plan::Node& node) {
  const auto facts = executor.facts();
  if (!facts) return {};
  const auto binary = facts->running ? base::Result<plan::fs::path>(facts->running->binary)
                                     : executor.program(facts->active_release);
  if (!binary) return {};
  const auto result =
      executor.run({{binary->string(), "-t", "-c", node.config.string()}, kCommandTimeout});
  return result && result->ok() ? digest_in(result->output) : std::string();
}

struct Digests {
  std::string server;     // of the loaded config
  std::string file = {};  // of the config file
};

// Returns nothing if one of the digests is unavailable.
std::optional<Digests> digests_of(platform::Executor& executor,
                                  const plan::Node& node,
                                  const nats::Varz& varz) {
  Digests digests{.server = varz.config_digest.value_or("")};
  if (digests.server.empty() || node.config.empty()) return std::nullopt;
  const auto text = executor.read_file(node.config);
  if (!text || !is_self_contained(*text)) return std::nullopt;
  digests.file = digest_of_file(executor, node);
  return digests.file.empty() ? std::nullopt : std::optional(digests);
}

// Returns whether the running server was started with another config file than the plan names.
bool runs_other_file(platform::Executor& executor, const plan::Node& node) {
  const auto facts = executor.facts();
  if (!facts || !facts->running) return false;
  const plan::fs::path file = config::find_config_argument(facts->running->command);
  return !file.empty() && !node.config.empty() &&
         config::absolute_path(node, file).lexically_normal() != node.config.lexically_normal();
}

// Returns nothing if it cannot be determined.
std::optional<std::set<std::string>> find_modified_files(platform::Executor& executor,
                                                         const plan::Node& node,
                                                         const nats::Varz& varz,
                                                         const nats::ConfigValue& config) {
  const auto& files = config.files();
  if (files.empty()) return files;
  if (const auto digests = digests_of(executor, node, varz))
    return digests->file == digests->server ? std::set<std::string>() : files;
  if (varz.config_load_time == base::WallTime()) return std::nullopt;
  if (!platform::traits_of(node.executor).uses_images && runs_other_file(executor, node))
    return files;
  std::optional<std::set<std::string>> modified;
  for (const auto& file : files) {
    const auto time = executor.change_time(file);
    if (!time) return std::nullopt;
    if (!modified) modified.emplace();
    if (*time > varz.config_load_time) modified->insert(file);
  }
  return modified;
}

}  // namespace

std::string digest_in(const std::string& output) {
  const auto begin = output.find("(sha256:");
  const auto end = output.find(')', begin == std::string::npos ? 0 : begin);
  if (begin == std::string::npos || end == std::string::npos) return {};
  return output.substr(begin + 1, end - begin - 1);
}

std::string config_mismatch(platform::Executor& executor,
                            const plan::Node& node,
                            const nats::Varz& varz) {
  const auto digests = digests_of(executor, node, varz);
  if (!digests || digests->file == digests->server) return {};
  return fmt::format("its running config differs from {}: {}, on disk {}",
                     node.config.string(),
                     digests->server.substr(0, kDigestPrefix),
                     digests->file.substr(0, kDigestPrefix));
}

bool is_config_unmodified(platform::Executor& executor,
                          const plan::Node& node,
                          const nats::Varz& varz,
                          const nats::ConfigValue& config) {
  const auto modified = find_modified_files(executor, node, varz, config);
  return modified && modified->empty();
}

// NOLINTNEXTLINE(readability-function-size): the node as it runs, and as it is on disk
std::vector<Finding> check_modified_files(const plan::Plan& plan,
                                          const plan::Node& node,
                                          platform::Executor& executor,
                                          const nats::Varz& varz,
                                          const nats::ConfigValue& config,
                                          const cluster::Poller* poller) {
  std::vector<Finding> findings;
  const auto modified = find_modified_files(executor, node, varz, config);
  if (modified && modified->empty()) return findings;
  // Any file can change them, by a variable or an include.
  const auto [kinds, reason] = find_unverified_changes(plan, varz, config, poller);
  const auto review = fmt::format(
      "natsctl cannot verify what the edit does to clients, leaf nodes and routes{2}; review it, "
      "and add {0} to {1}",
      base::join({kinds.rbegin(), kinds.rend()}, " and "),
      accept_setting(plan, kinds),
      reason.empty() ? "" : ": " + reason);
  if (!modified && !kinds.empty())
    findings.push_back(
        {node.name, "unknown whether its config was modified after it was loaded", review});
  for (const auto& file : modified.value_or(std::set<std::string>())) {
    const auto what = file + " was modified or replaced after the server loaded its config";
    if (!kinds.empty()) {
      findings.push_back({node.name, what, review});
    } else {
      findings.push_back({node.name,
                          what,
                          "the next start also activates changes that monitoring does not show",
                          Severity::warning});
    }
  }
  return findings;
}

bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz) {
  return varz.server_id != before.server_id || varz.config_load_time - varz.start > before.up;
}

bool has_loaded_config(actions::Context& context, const plan::Node& node) {
  const auto snapshot = context.poller.poll_now();
  const auto* sample = snapshot.find(node.name);
  const auto executor = context.executors.find(node.name);
  if (!sample || !sample->varz || executor == context.executors.end()) return false;
  if (const auto digests = digests_of(*executor->second, node, *sample->varz))
    return digests->file == digests->server;
  const auto before = context.before.find(node.name);
  return before != context.before.end() && has_loaded_since(before->second, *sample->varz);
}

}  // namespace checks
