// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "cluster/raft_groups.h"
#include "config/access.h"
#include "config/config_files.h"
#include "platform/platform.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"
#include "release/binary_version.h"
#include "release/complete_releases.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include <fmt/core.h>

namespace checks {

const findings::Kind kConfigEdited(
    {.id = "config-edited",
     .severity = findings::Severity::risk,
     .why = "The server will load the edit, and natsctl cannot see all that it changes.",
     .explanation =
         "Since 2.11, a server reports a digest of its config, and that of the files is another "
         "one. A server does not show its secrets, its permissions and many other settings, so "
         "natsctl cannot tell whether the edit changes them. A client that loses a permission may "
         "go unnoticed, because the server stays healthy.\n\n"
         "Harmful changes that monitoring does show are reported as `config-change`, which you "
         "accept separately."});

const findings::Kind kConfigMaybeEdited(
    {.id = "config-maybe-edited",
     .severity = findings::Severity::note,
     .why = "natsctl cannot tell an edit from a file that was only written again.",
     .explanation =
         "A file of the config is newer than what the server has loaded, or its time is unknown. "
         "Servers before 2.11 report no digest of their config. In a container or a Pod, natsctl "
         "cannot compute the digest of a config with variables or includes.\n\n"
         "natsctl still compares the files with all that the server shows, such as its limits and "
         "the users of its clients, and reports harmful differences as `config-change`. The run "
         "stops if a server rejects the logins of clients that were connected."});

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
     .why = "The server would not start with this config.",
     .explanation =
         "natsctl runs `nats-server -t` with the plan's release on each config. The "
         "running release must accept the config too, so that a rollback can start it."});

const findings::Kind kConfigUntested(
    {.id = "config-untested",
     .severity = findings::Severity::error,
     .why = "natsctl cannot tell whether the server would start with that release.",
     .explanation = "natsctl could not run `nats-server -t` with the plan's release, for example "
                    "because Kubernetes refused the trial Pod. The config itself may be correct."});

const findings::Kind kUsersDiffer(
    {.id = "users-differ",
     .severity = findings::Severity::risk,
     .why = "Clients that reconnect to another server would be rejected or gain permissions.",
     .explanation = "Each server enforces its own users, accounts and permissions. An upgrade "
                    "moves every client to another server of the cluster, so all of them must "
                    "have the same ones. Their order and the spelling of keys do not matter. Two "
                    "bcrypt hashes count as equal, since each has its own salt."});

const findings::Kind kConfigNotWritable(
    {.id = "config-not-writable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot put the new files in place.",
     .explanation =
         "With --config, natsctl replaces regular files on a host, or files that a "
         "container mounts. It keeps their owner and mode. A server could name any file "
         "as its config or certificate. Root therefore replaces only files of the server's user, "
         "a config that a systemd unit names with -c, and the files that this config names "
         "if the server's user cannot edit it.\n\n"
         "On Kubernetes, change the ConfigMap with the tool that owns it."});

const findings::Kind kJetStreamNeedsReload(
    {.id = "jetstream-needs-reload",
     .severity = findings::Severity::error,
     .why = "The first server could not elect a meta leader, and would never become healthy.",
     .explanation =
         "An upgrade or a restart waits for each server to become healthy. `natsctl reload` "
         "recognizes this change, and checks JetStream only after the last server has it."});

const findings::Kind kJetStreamInUse(
    {.id = "jetstream-in-use",
     .severity = findings::Severity::error,
     .why = "Its streams would become unavailable, or lose replicas.",
     .explanation = "`natsctl reload` disables JetStream only if there are no streams. To take one "
                    "server out of a JetStream cluster, use `natsctl replace`."});

const findings::Kind kFileNotUsed(
    {.id = "file-not-used",
     .severity = findings::Severity::risk,
     .why = "natsctl will not copy it, so a part of your change may be missing.",
     .explanation =
         "A directory for --config stands for the directory of each server's config. natsctl "
         "copies the config, the files that it includes, and its certificates, keys and "
         "CAs. They need the same names and subdirectories as on the host. For a certificate, key "
         "or CA elsewhere, the end of its path is enough, such as its file name."});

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
  const auto traits = platform::traits_of(running.node.executor);
  if (!traits.has_foreign_paths && !release.binary.empty()) return release.binary;
  if (const auto staged = release::find_staged(running.executor, release, running.node))
    return *staged;
  // The step that stages a template tries it.
  if (traits.starts_from_template ||
      (traits.has_foreign_paths && running.input.release_change != playbook::ReleaseChange::none))
    return {};
  // A node needs no binary if it runs the release already.
  return running.host.running ? running.host.running->binary : plan::fs::path();
}

findings::Findings check_release_accepts_config(const RunningNode& running) {
  const auto binary = binary_to_test(running);
  if (binary.empty()) return {};
  const auto rejection =
      config::find_rejection(running.executor, running.node, binary, running.config);
  const auto& version = running.input.plan.release.version;
  if (!rejection) {
    return {kConfigUntested.at(
        running.node.name,
        fmt::format("Its config cannot be tested with {}: {}.", version, rejection.error().what))};
  }
  if (rejection->empty()) return {};
  return {kConfigRejected.at(running.node.name,
                             fmt::format("{} rejects its config: {}.", version, *rejection),
                             running.varz.version == version
                                 ? "Correct the config."
                                 : "Correct the config so that both releases accept it.")};
}

findings::Findings check_writable(const RunningNode& running) {
  const auto& files = running.config.new_files();
  if (files.empty()) return {};
  const auto tried = running.executor.change_files(
      platform::FileOperation::try_out,
      {playbook::file_source_of(running.input.steps).change, files, running.config.files()});
  if (tried) return {};
  return {
      kConfigNotWritable.at(running.node.name,
                            fmt::format("Its files cannot be replaced: {}.", tried.error().what),
                            "Correct that, or put the files in place yourself and omit --config.")};
}

// Returns their paths within the operator's directory, which several nodes may share.
std::set<std::string> find_unused_files(const Input& input) {
  std::map<std::string, bool> is_used;
  for (const auto* node : input.nodes) {
    const auto& config = input.configs.at(node->name);
    if (!config) return {};
    for (const auto& [file, used] : config->supplied_files())
      is_used[file] |= used;
  }
  std::set<std::string> unused;
  for (const auto& [file, used] : is_used) {
    if (!used) unused.insert(file);
  }
  return unused;
}

findings::Findings check_edited_config(const RunningNode& running) {
  const auto edit = running.pending_edit();
  if (!edit) return {};
  const auto files = base::first_few(edit->files, 3);
  const auto secured = config::protected_by_secrets(running.config);
  const auto review = fmt::format("Review the edit{}{}.",
                                  secured.empty() ? "" : ", above all the secrets of ",
                                  base::join(secured, ", "));
  if (edit->is_certain) {
    return {kConfigEdited.at(
        running.node.name, files + " changed after the server loaded it.", review)};
  }
  return {kConfigMaybeEdited.at(
      running.node.name, files + " may have changed after the server loaded it.", review)};
}

}  // namespace

findings::Findings check_configs(const Input& input) {
  const bool is_new = !playbook::file_source_of(input.steps).empty();
  findings::Findings found;
  for (const auto* node : input.nodes) {
    if (const auto& config = input.configs.at(node->name)) {
      findings::append(found, find_start_errors(node->name, *config));
    } else if (input.host(node->name)) {
      found.push_back(kConfigUnreadable.at(
          node->name,
          fmt::format(
              "Its {}config cannot be read: {}.", is_new ? "new " : "", config.error().what),
          is_new ? "Correct the new files."
                 : "Restore or correct the file, or its path in the plan."));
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
  const auto& target = input.plan.release;
  if (!target.binary.empty() && !release::version_of(target.binary, target.sha256))
    return {};  // check_binary() reports it
  return check_running_nodes(input, check_release_accepts_config);
}

findings::Findings check_edited_configs(const Input& input) {
  // The edit is what the operator has asked for.
  if (playbook::operation_of(input.steps).applies_config_edits) return {};
  return check_running_nodes(input, check_edited_config);
}

findings::Findings check_jetstream_toggle(const Input& input) {
  if (input.steps.toggles_jetstream) return {};
  const bool is_enabled = std::ranges::any_of(
      input.now.nodes, [](const auto& node) { return cluster::has_jetstream(node.second); });
  return check_running_nodes(input, [&](const RunningNode& running) -> findings::Findings {
    if (running.config.jetstream().enabled) {
      if (is_enabled || input.plan.nodes.size() < 2 || !cluster::is_clustered(running.sample))
        return {};
      return {kJetStreamNeedsReload.at({},
                                       "The edited configs enable JetStream.",
                                       "Apply that change with `natsctl reload` first.")};
    }
    if (!cluster::has_jetstream(running.sample)) return {};
    std::vector<std::string> streams;
    for (const auto& [key, group] : cluster::raft_groups(input.now)) {
      if (group.consumer.empty()) streams.push_back(group.path());
    }
    if (streams.empty()) return {};
    return {kJetStreamInUse.at(
        running.node.name,
        "The config disables JetStream, but the cluster has " + base::first_few(streams, 3) + ".",
        "Keep JetStream enabled, or back up and delete the streams first.")};
  });
}

findings::Findings check_new_files(const Input& input) {
  auto found = check_running_nodes(input, check_writable);
  for (const auto& file : find_unused_files(input))
    found.push_back(kFileNotUsed.at(
        file, "No server's config uses this file.", "Correct its name, or remove it."));
  return found;
}

}  // namespace checks
