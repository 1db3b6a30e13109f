// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "config/access.h"
#include "config/config_files.h"
#include "platform/platform.h"
#include "release/binary_version.h"

#include <map>
#include <string>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kConfigUnreadable(
    {.id = "config-unreadable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot tell what the server's next start will do.",
     .explanation = "natsctl reads each config on the server's host, with its includes and the "
                    "variables of the server's environment. If a file is missing or malformed, the "
                    "server would not start either. The other checks of this config do not run."});

const findings::Kind kConfigInvalid(
    {.id = "config-invalid",
     .severity = findings::Severity::error,
     .why = "The server would not start again.",
     .explanation =
         "nats-server finds some mistakes only when it starts. `nats-server -t` does not "
         "report them, and the running server has loaded an earlier config.",
     .source = "nats-server server/server.go, validateOptions"});

const findings::Kind kConfigRejected(
    {.id = "config-rejected",
     .severity = findings::Severity::error,
     .why = "The new release would not start.",
     .explanation =
         "natsctl runs `nats-server -t` with the plan's release on each config. The "
         "running release must accept the config too, so that a rollback can start it."});

const findings::Kind kUsersDiffer(
    {.id = "users-differ",
     .severity = findings::Severity::error,
     .why = "Clients that reconnect to another server would be rejected or gain permissions.",
     .explanation = "Each server enforces its own users, accounts and permissions. An upgrade "
                    "moves every client to another server of the cluster, so all of them must "
                    "have the same ones. Their order and the spelling of keys do not matter."});

const findings::Kind kConfigEdited(
    {.id = "config-edited",
     .severity = findings::Severity::risk,
     .why = "The server will load the edit, and natsctl cannot see everything that it changes.",
     .explanation =
         "A server does not show its passwords, its permissions and many other settings. If its "
         "config was edited after the server loaded it, natsctl cannot tell whether they changed. "
         "A client that is locked out or loses a permission may go unnoticed, because the server "
         "stays healthy. Review the edit before you accept it. The playbook `config` always "
         "raises this risk, because it exists to load an edit.\n\n"
         "natsctl compares digests if the server is 2.11 or later and the config has no variables "
         "or includes. Otherwise it compares the times of the files, so a file that was only "
         "rewritten also counts. If a time is unknown, this is a risk for a config with logins.\n\n"
         "Harmful changes that monitoring does show are reported as `config-change`, which you "
         "accept separately."});

const findings::Kind kConfigAgeUnknown(
    {.id = "config-age-unknown",
     .severity = findings::Severity::note,
     .why = "The server would load an edit that natsctl cannot see.",
     .explanation = "natsctl could not find out when the config was last changed. The config has "
                    "no logins, so no client can be locked out by a changed password."});

// Observed with 2.9.10, 2.10.27 and 2.15.1.
findings::Findings find_start_errors(const std::string& node, const config::ServerConfig& config) {
  findings::Findings found;
  const auto lame_duck = config.lame_duck();
  if (lame_duck.grace >= lame_duck.duration) {
    found.push_back(kConfigInvalid.at(
        node,
        fmt::format("Its lame_duck_grace_period ({}) is not shorter than lame_duck_duration ({}).",
                    base::format_duration(lame_duck.grace),
                    base::format_duration(lame_duck.duration)),
        "Shorten the grace period."));
  }
  if (config.has(config::Listener::cluster) && config.jetstream().enabled &&
      (config.name().empty() || config.cluster_name().empty())) {
    found.push_back(kConfigInvalid.at(node,
                                      "JetStream in a cluster needs server_name and cluster.name.",
                                      "Add the current names to its config."));
  }
  return found;
}

// Returns the binary of the plan's release with which the node's config can be tested now; empty if
// there is none yet.
plan::fs::path binary_to_test(const RunningNode& running) {
  const auto& release = running.input.plan.release_of(running.node);
  if (platform::traits_of(running.node.executor).has_foreign_paths) {
    const auto staged = running.executor.program(release.version);
    return staged ? *staged : plan::fs::path();
  }
  if (!release.binary.empty()) return release.binary;
  // A node needs no binary if it runs the release already.
  return running.host.running ? running.host.running->binary : plan::fs::path();
}

findings::Findings check_release_accepts_config(const RunningNode& running) {
  const auto binary = binary_to_test(running);
  if (binary.empty()) return {};
  const auto rejection = config::find_rejection(running.executor, running.node, binary);
  if (rejection.empty()) return {};
  return {kConfigRejected.at(
      running.node.name,
      fmt::format("{} rejects its config: {}.", running.input.plan.release.version, rejection),
      "Correct the config so that both releases accept it.")};
}

findings::Findings check_edited_config(const RunningNode& running) {
  const auto& name = running.node.name;
  const auto edited = config::find_edited_files(
      {running.node, running.varz, running.executor, &running.host}, running.config);
  if (!edited) {
    const auto logins = running.config.logins();
    const auto& kind = !logins || logins->needed ? kConfigEdited : kConfigAgeUnknown;
    return {kind.at(name,
                    "Its config may have been edited after the server loaded it.",
                    "Make sure that the config is as you expect.")};
  }
  if (edited->empty()) return {};
  return {kConfigEdited.at(name,
                           fmt::format("{} changed after the server loaded its config.",
                                       base::first_few({edited->begin(), edited->end()}, 3)),
                           "Review the edit, above all its passwords and permissions.")};
}

}  // namespace

findings::Findings check_configs(const Input& input) {
  findings::Findings found;
  for (const auto* node : input.nodes) {
    if (const auto& config = input.configs.at(node->name)) {
      findings::append(found, find_start_errors(node->name, *config));
    } else if (input.host(node->name)) {
      found.push_back(
          kConfigUnreadable.at(node->name,
                               fmt::format("Its config cannot be read: {}.", config.error().what),
                               "Restore or correct the file, or its path in the plan."));
    }
  }
  return found;
}

findings::Findings check_users(const Input& input) {
  findings::Findings found;
  std::map<std::string, std::string> first_members;  // by cluster
  for (const auto* node : input.nodes) {
    const auto& config = input.configs.at(node->name);
    if (!config) continue;
    const auto& first =
        first_members.try_emplace(input.plan.cluster_of(node->name), node->name).first->second;
    const auto differences = config::access_differences(*input.configs.at(first), *config);
    if (differences.empty()) continue;
    found.push_back(kUsersDiffer.at(
        node->name,
        fmt::format("Compared with {}, {}.", first, base::first_few(differences, 5)),
        "Give all servers of the cluster the same users."));
  }
  return found;
}

findings::Findings check_release_accepts_configs(const Input& input) {
  const auto& binary = input.plan.release.binary;
  if (!binary.empty() && !release::version_of(binary)) return {};  // check_binary() reports it
  return check_running_nodes(input, check_release_accepts_config);
}

findings::Findings check_edited_configs(const Input& input) {
  return check_running_nodes(input, check_edited_config);
}

}  // namespace checks
