// SPDX-License-Identifier: Apache-2.0
#include "base/first_few.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/for_each_host.h"
#include "checks/running_node.h"
#include "checks/test_config.h"
#include "checks/try_passwords.h"
#include "cluster/raft_groups.h"
#include "config/access.h"
#include "config/config_files.h"
#include "config/differences.h"
#include "config/hidden_settings.h"
#include "config/written_files.h"
#include "platform/platform.h"
#include "playbook/operation_type.h"
#include "playbook/reload.h"
#include "release/binary_version.h"
#include "release/complete_releases.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <regex>
#include <set>
#include <string>

#include <fmt/core.h>

namespace checks {

const findings::Kind kConfigEdited(
    {.id = "config-edited",
     .severity = findings::Severity::risk,
     .why = "The server will load the edited config, and natsctl cannot tell exactly what has "
            "changed.",
     .explanation =
         "The files on disk do not match the digest that the server reports for its config. "
         "Servers before 2.11 report no digest. For them, a file counts as edited if it was "
         "written after the server loaded it, unless natsctl can compare all of its settings with "
         "the server, or has seen the same content earlier in the run. If you know that the "
         "content is unchanged, accept the risk.\n\n"
         "Servers do not expose secrets, permissions and many other settings, "
         "so natsctl cannot tell whether the edit changes them. A client that loses a permission "
         "may go unnoticed, because the server stays healthy.\n\nDisruptive changes that are "
         "visible in monitoring are reported as `disruptive-config-change` and must be accepted "
         "separately."});

const findings::Kind kConfigMaybeEdited(
    {.id = "config-maybe-edited",
     .severity = findings::Severity::note,
     .why = "natsctl has no evidence of an edit, but cannot rule one out.",
     .explanation =
         "Servers before 2.11 report no config digest. A file that may be newer is only a note if "
         "natsctl can compare all of its settings with the running server, if its timestamps are "
         "unknown, or if only its owner, mode or name has changed.\n\n"
         "natsctl still compares the files with everything the server exposes, such "
         "as limits and connected users, and reports disruptive differences as "
         "`disruptive-config-change`. "
         "The run stops if previously connected clients fail to authenticate."});

const findings::Kind kConfigRejected(
    {.id = "config-rejected",
     .severity = findings::Severity::error,
     .why = "The server would not start with this config.",
     .explanation = "natsctl validates each config by running `nats-server -t` with the target "
                    "version and the server's own flags. It also checks for errors that a server "
                    "detects only at startup, such as a missing directory for its log or PID file. "
                    "The running server is unaffected, because it loaded an earlier config.",
     .source = "nats-server server/server.go, validateOptions"});

const findings::Kind kConfigUntested(
    {.id = "config-untested",
     .severity = findings::Severity::risk,
     .why = "If the config has an error, the first Pod to be replaced will fail to start.",
     .explanation =
         "natsctl tests the config in a trial Pod, which has no init containers, sidecars, "
         "persistent volumes or labels. Either the trial failed in a way that such a difference "
         "could explain, or the config uses a file or variable that natsctl cannot read. In the "
         "latter case, the other checks of the config are skipped too.\n\nIf you accept this risk, "
         "the run still stops at the first Pod that fails to start, and any error that a trial Pod "
         "does prove is still refused."});

namespace {

const findings::Kind kConfigUnreadable(
    {.id = "config-unreadable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot predict how the server will behave after a restart.",
     .explanation = "natsctl reads each config on the server's host, resolving includes and the "
                    "server's environment variables. If a file is missing or malformed, the server "
                    "would fail to start too. The remaining checks for this config are skipped."});

const findings::Kind kConfigTestBlocked(
    {.id = "config-test-blocked",
     .severity = findings::Severity::error,
     .why = "natsctl cannot tell whether the server would start on the target version.",
     .explanation = "natsctl could not run `nats-server -t` with the target version, for example "
                    "because the trial Pod exceeds a quota, cannot be scheduled, or cannot pull "
                    "its image. The config itself may be fine. Try again when the cause is gone; "
                    "the controller does so automatically."});

const findings::Kind kUsersDiffer(
    {.id = "users-differ",
     .severity = findings::Severity::risk,
     .why = "Clients that reconnect to another server would be rejected or gain permissions.",
     .explanation = "Each server enforces its own users, accounts and permissions. An upgrade "
                    "moves every client to another server, so these must match across the cluster. "
                    "Ordering and key spelling are ignored. Any two bcrypt hashes are treated as "
                    "equal, because each has its own salt."});

const findings::Kind kConfigNotWritable(
    {.id = "config-not-writable",
     .severity = findings::Severity::error,
     .why = "natsctl cannot install the new files.",
     .explanation =
         "With --config, natsctl replaces regular files on a host, or files mounted into a "
         "container, and preserves their owner and mode. A compromised server could report any "
         "file as its config or certificate. natsctl therefore writes as the server's user, unless "
         "you or the systemd unit have named the file. To name a file, put it under rootfs/ in the "
         "--config directory: new/rootfs/etc/ssl/cert.pem replaces /etc/ssl/cert.pem.\n\nOn "
         "Kubernetes, change the ConfigMap with the tool that manages it."});

const findings::Kind kJetStreamNeedsReload(
    {.id = "jetstream-needs-reload",
     .severity = findings::Severity::error,
     .why = "The first server to restart would be unable to elect a meta leader and would never "
            "become healthy.",
     .explanation = "An upgrade or restart waits for each server to become healthy before moving "
                    "on. `natsctl reload` detects that JetStream is being enabled, and checks "
                    "JetStream health only after the last server has been updated."});

const findings::Kind kJetStreamInUse(
    {.id = "jetstream-in-use",
     .severity = findings::Severity::error,
     .why = "The server's streams would become unavailable or lose replicas.",
     .explanation = "`natsctl reload` disables JetStream only if there are no streams. To take one "
                    "server out of a JetStream cluster, use `natsctl replace`."});

const findings::Kind kFileNotUsed(
    {.id = "file-not-used",
     .severity = findings::Severity::risk,
     .why = "natsctl will not copy this file to the servers, so your change may be incomplete.",
     .explanation =
         "A directory passed to --config mirrors each server's config directory. natsctl copies "
         "the config, its includes, and its certificates, keys and CA files. Use the same file "
         "names and subdirectories as on the host. For a certificate, key or CA file outside the "
         "config directory, a path suffix such as the file name is enough."});

// Reports settings that prevent a server from starting. Observed with 2.9.10, 2.10.27 and 2.15.1.
findings::Findings find_start_errors(const std::string& node, const config::ServerConfig& config) {
  findings::Findings found;
  const auto lame_duck = config.lame_duck();
  if (lame_duck.grace >= lame_duck.duration) {
    found.push_back(kConfigRejected.at(
        node,
        fmt::format("lame_duck_grace_period ({}) is not shorter than lame_duck_duration ({}).",
                    base::format_duration(lame_duck.grace),
                    base::format_duration(lame_duck.duration)),
        "Shorten the grace period."));
  }
  if (config.has(config::Listener::cluster) && config.jetstream().enabled &&
      (config.name().empty() || config.cluster_name().empty())) {
    found.push_back(
        kConfigRejected.at(node,
                           "Clustered JetStream requires both server_name and cluster.name.",
                           "Set server_name and cluster.name to the names currently in use."));
  }
  return found;
}

// Returns the target version's binary for testing the node's config, or an empty path if it is not
// available yet.
plan::fs::path binary_to_test(const RunningNode& running) {
  const auto& release = running.input.plan.release_of(running.node);
  const auto traits = platform::traits_of(running.node.executor);
  if (!traits.has_foreign_paths && !release.binary.empty()) return release.binary;
  if (const auto staged = release::find_staged(running.executor, release, running.node))
    return *staged;
  // For a Pod template, the staging step tests the config.
  if (traits.starts_from_template ||
      (traits.has_foreign_paths && running.input.release_change != playbook::ReleaseChange::none))
    return {};
  // Nothing is staged on a node that already runs the target version.
  return running.host.running ? running.host.running->binary : plan::fs::path();
}

findings::Finding untested_config_finding(const plan::Node& node, const base::Error& cause) {
  return kConfigUntested.at(node.name,
                            fmt::format("The config cannot be tested: {}.", cause.what),
                            "Review the config yourself.");
}

// Returns whether reading a config failed because of a missing file or variable, not its syntax.
bool is_missing_input(const base::Error& error) {
  static const std::regex kCauses("no such file|cannot be read|is forbidden|can not be found");
  return error.code != base::ErrorCode::invalid || std::regex_search(error.what, kCauses);
}

// A Pod may have files and variables that natsctl cannot see, so its config counts as invalid only
// if nats-server rejects it.
findings::Findings check_unreadable_config(const Input& input,
                                           const plan::Node& node,
                                           const platform::Facts& host) {
  const auto& config = input.configs.at(node.name);
  if (config) return {};

  const bool is_new = !playbook::file_source_of(input.steps).empty();
  if (!is_new && host.running && is_missing_input(config.error()) &&
      platform::uses_pod_template(node)) {
    const auto rejection =
        config::find_rejection(*input.executors.at(node.name), node, host.running->binary);
    if (rejection && rejection->empty())
      return {
          untested_config_finding(node, base::Error(config.error()).in("natsctl cannot read it"))};
    if (!rejection && rejection.error().code == base::ErrorCode::inconclusive)
      return {untested_config_finding(node, rejection.error())};
  }

  return {kConfigUnreadable.at(
      node.name,
      fmt::format("The {}config cannot be read: {}.", is_new ? "new " : "", config.error().what),
      is_new ? "Correct the new files." : "Restore or correct the file, or its path in the plan.")};
}

findings::Findings check_release_accepts_config(const RunningNode& running) {
  const auto binary = binary_to_test(running);
  if (binary.empty()) return {};
  const auto rejection =
      config::find_rejection(running.executor, running.node, binary, running.config);
  const auto& version = running.input.plan.release.version;

  if (!rejection) {
    if (rejection.error().code == base::ErrorCode::inconclusive)
      return {untested_config_finding(running.node, rejection.error())};
    return {kConfigTestBlocked.at(
        running.node.name,
        fmt::format("The config cannot be tested with {}: {}.", version, rejection.error().what))};
  }
  if (rejection->empty()) return {};
  return {kConfigRejected.at(running.node.name,
                             fmt::format("{} rejects the config: {}.", version, *rejection),
                             running.varz.version == version
                                 ? "Correct the config."
                                 : "Correct the config so that both versions accept it.")};
}

findings::Findings check_writable(const RunningNode& running) {
  if (running.config.new_files().empty()) return {};
  const auto source = playbook::file_source_of(running.input.steps);
  const auto tried = running.executor.change_files(
      platform::FileOperation::dry_run,
      config::make_file_change(source.change, running.config, source));
  if (tried) return {};
  return {kConfigNotWritable.at(
      running.node.name,
      fmt::format("The config files cannot be replaced: {}.", tried.error().what),
      "Fix the cause, or install the files yourself and omit --config.")};
}

// Returns paths relative to the --config directory, which several nodes may share.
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

// Returns whether the config could differ from the loaded one in a way that monitoring does not show.
bool may_hide_edit(const RunningNode& running) {
  const auto auth = running.config.client_auth().value_or(config::AuthSettings());
  const auto users = auth.passwords | std::views::keys | std::ranges::to<std::vector>();
  return users.size() > config::kMaxTriedPasswords ||
         !config::hidden_settings(running.config).empty() ||
         !find_rejected_users(running.input.plan, running.node, running.config, users).empty();
}

// Returns whether a file is newer than the server's last load, or the server shows another value for
// one of its settings.
bool has_sign_of(const config::PendingEdit& edit, const RunningNode& running) {
  const config::ServerOnHost server{running.node, running.varz, running.executor, &running.host};
  const auto is_newer = [&](const auto& file) {
    return config::was_written_since_load(server, file);
  };
  if (std::ranges::any_of(edit.files, is_newer)) return true;
  if (running.input.poller == nullptr) return false;
  const auto accounts = running.input.poller->accounts(running.node.name);
  if (!accounts) return false;  // check_config_changes() reports it
  // A server that admits everyone through no_auth_user still reports that it requires credentials.
  return std::ranges::any_of(
      config::changed_settings(running.node, running.sample, *accounts, running.config),
      [](const auto& setting) { return setting.key != "authorization"; });
}

findings::Findings check_edited_config(const RunningNode& running) {
  const auto edit = running.pending_edit();
  if (!edit) return {};
  const auto files = base::first_few(edit->files, 3);
  const auto secured = config::protected_by_secrets(running.config);
  const auto review = fmt::format("Review the edit{}{}.",
                                  secured.empty() ? "" : ", especially the secrets for ",
                                  base::join(secured, ", "));
  // Configuration management also writes unchanged files. If natsctl can compare all settings,
  // check_config_changes() reports what has changed.
  if (edit->is_certain || (has_sign_of(*edit, running) && may_hide_edit(running))) {
    return {kConfigEdited.at(
        running.node.name, files + " changed after the server loaded it.", review)};
  }
  return {kConfigMaybeEdited.at(
      running.node.name, files + " may have changed after the server loaded it.", review)};
}

}  // namespace

base::Result<findings::Findings> test_config(platform::Executor& executor,
                                             const plan::Node& node,
                                             const std::string& version) {
  auto rejection = config::find_rejection(executor, node, TRY(executor.binary_path(version)));
  if (!rejection && rejection.error().code == base::ErrorCode::inconclusive)
    return findings::Findings{untested_config_finding(node, rejection.error())};
  if (!rejection) return std::move(rejection).error().in(node.name + ": cannot test the config");
  if (rejection->empty()) return findings::Findings();
  return base::Error(base::ErrorCode::refused,
                     node.name + ": " + version + " rejects the config: " + *rejection);
}

findings::Findings check_configs(const Input& input) {
  auto found = for_each_host(input, [&](const plan::Node& node, const platform::Facts& host) {
    return check_unreadable_config(input, node, host);
  });
  for (const auto* node : input.nodes) {
    if (const auto& config = input.configs.at(node->name))
      findings::append(found, find_start_errors(node->name, *config));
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
        "Define the same users on every server in the cluster."));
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
  // Edits are expected if the purpose of the operation is to apply them.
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
        "The config disables JetStream, but the cluster still has these streams: " +
            base::first_few(streams, 3) + ".",
        "Keep JetStream enabled, or back up and delete the streams first.")};
  });
}

findings::Findings check_new_files(const Input& input) {
  auto found = check_running_nodes(input, check_writable);
  for (const auto& file : find_unused_files(input))
    found.push_back(kFileNotUsed.at(file,
                                    "No server's config uses this file.",
                                    "Fix the file name, or remove the file. For a directory per "
                                    "server, pass --config 'DIR/{node}'."));
  return found;
}

}  // namespace checks
