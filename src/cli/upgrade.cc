// SPDX-License-Identifier: Apache-2.0

// The upgrade, reload, restart, repair and replace commands.
#include "commands/upgrade.h"

#include "cli/command.h"
#include "cli/option_values.h"
#include "commands/check.h"
#include "nats/version.h"
#include "rehearsal/rehearse.h"
#include "run/recovery_options.h"

#include <algorithm>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

bool is_same_series(const std::string& one, const std::string& other) {
  const auto a = nats::Version::parse(one);
  const auto b = nats::Version::parse(other);
  return a && b && a->major == b->major && a->minor == b->minor;
}

// If `restart` installs a new version on one host, it would do so on the others too. In that case,
// continue as `upgrade`, which takes over the paused run.
int run_operation(Globals globals, commands::UpgradeOptions options) {
  const auto result = commands::upgrade_cluster(globals, options);
  const auto& version = result.installed_version;
  if (version.empty() || options.source.playbook != playbook::kRestart ||
      !options.source.only.empty())
    return result.exit_code;

  options.source.playbook = playbook::kUpgrade;
  options.source.to = version;
  auto& arguments = globals.arguments;
  if (const auto command = std::ranges::find(arguments, "restart"); command != arguments.end())
    *command = "upgrade";
  arguments.insert(arguments.end(), {"--to", version});

  if (options.yes && !is_same_series(result.planned_version, version)) {
    output::print_error(
        "--yes does not cover switching to a different minor version. To continue, run: " +
        run::command_line(globals.state_dir_option(), arguments));
    return result.exit_code;
  }
  output::print_error("continuing as an upgrade to " + version);
  return commands::upgrade_cluster(globals, options).exit_code;
}

using commands::UpgradeOptions;

void add_upgrade_options(CLI::App& app, UpgradeOptions& options) {
  add_plan_options(app, options.source);
  add_maintenance_options(app, options.source);
  add_list_option(
      app, "--only", options.source.only, "Upgrade only these servers, or those of these clusters")
      ->type_name("SERVERS");
  options.rehearse = rehearsal::rehearse_review;
  app.add_flag("--rehearse",
               options.must_rehearse,
               "Rehearse on a local copy first; stop if the rehearsal fails");
}

void add_reload_options(CLI::App& app, UpgradeOptions& options) {
  options.source.playbook = playbook::kReload;
  add_cluster_options(app, options.source);
  add_keep_online_option(app, options.source);
  app.add_option("--config",
                 options.source.files.path,
                 "New config file or directory; {node} expands to each server's name")
      ->transform([](const std::string& path) { return plan::fs::absolute(path).string(); })
      ->type_name("PATH");
  app.add_flag(
         "--edit", options.edits_configs, "Edit the servers' configs in $VISUAL or $EDITOR first")
      ->excludes("--config");
}

void add_repair_options(CLI::App& app, UpgradeOptions& all) {
  all.source.playbook = playbook::kRepair;
  add_cluster_options(app, all.source);
  auto& options = all.source.repair;
  add_list_option(
      app, "--good", options.good, "Server with the intact replica; default: auto-detect")
      ->type_name("[STREAM=]SERVER");
  add_list_option(
      app, "--remove-peer", options.peers, "Remove this permanently lost JetStream server")
      ->type_name("NAME");
}

void add_replace_options(CLI::App& app, UpgradeOptions& options) {
  options.source.playbook = playbook::kReplace;
  auto& replacement = options.source.replacement;
  app.add_option_function<std::string>(
         "SERVER",
         [&replacement](const std::string& names) {
           playbook::set_leaving_servers(replacement, names);
         },
         "Server to remove, or the highest-numbered Pods: nats-3,nats-4")
      ->type_name("")
      ->required();
  app.add_option("--with",
                 replacement.successor,
                 "Running server that takes over; default: the remaining servers")
      ->type_name("SERVER");
  add_cluster_options(app, options.source);
}

void add_restart_options(CLI::App& app, UpgradeOptions& options) {
  auto& source = options.source;
  source.playbook = playbook::kRestart;
  add_cluster_options(app, source);
  add_keep_online_option(app, source);
  add_list_option(
      app, "--only", source.only, "Restart only these servers, or those of these clusters")
      ->type_name("SERVERS");
  app.add_flag(
      "--outdated", source.only_outdated, "Restart only Pods that do not match the Pod template");
  // For `natsctl controller`.
  app.add_flag_callback("--by-eviction", [&source] { source.playbook = playbook::kEviction; })
      ->group("");
  add_maintenance_options(app, source);
}

Run define_upgrade(CLI::App& app, void (*add_own_options)(CLI::App&, UpgradeOptions&)) {
  auto options = std::make_shared<UpgradeOptions>();
  add_own_options(app, *options);
  app.add_flag("-y,--yes", options->yes, "Skip the confirmation; does not accept any risks");
  auto dry_run = std::make_shared<bool>(false);
  app.add_flag("--dry-run", *dry_run, "Only show what would happen; -v lists every step");
  if (auto* edit = app.get_option_no_throw("--edit")) edit->excludes("--dry-run");
  add_run_options(app, options->run_options);
  return [options, dry_run](const Globals& globals) {
    auto& source = options->source;
    source.needs_release = source.playbook.empty();
    if (!*dry_run) return run_operation(globals, *options);
    return commands::show_plan(globals, source, options->run_options);
  };
}

}  // namespace

Command upgrade_command() {
  return {"upgrade", "Upgrade the cluster, one node at a time", [](CLI::App& app) {
            return define_upgrade(app, add_upgrade_options);
          }};
}

Command reload_command() {
  return {"reload", "Apply changed configs and certificates", [](CLI::App& app) {
            return define_upgrade(app, add_reload_options);
          }};
}

Command restart_command() {
  return {"restart", "Restart the servers, one at a time", [](CLI::App& app) {
            return define_upgrade(app, add_restart_options);
          }};
}

Command repair_command() {
  return {"repair",
          "Rebuild damaged replicas or remove a permanently lost peer",
          [](CLI::App& app) { return define_upgrade(app, add_repair_options); }};
}

Command replace_command() {
  return {"replace",
          "Move streams and clients off a server, then remove the server",
          [](CLI::App& app) { return define_upgrade(app, add_replace_options); }};
}

}  // namespace cli
