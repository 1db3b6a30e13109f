// SPDX-License-Identifier: Apache-2.0

// The upgrade, restart, repair and replace commands.
#include "upgrade/upgrade.h"

#include "cli/command.h"

#include <CLI/CLI.hpp>

namespace cli {

namespace {

void add_repair_options(CLI::App& app, playbook::RepairOptions& options) {
  app.add_option("--good", options.good, "The server with the good replica, if natsctl cannot tell")
      ->type_name("[STREAM=]SERVER")
      ->delimiter(',')
      ->allow_extra_args(false);
  app.add_option("--remove-peer", options.peers, "A JetStream server that is gone for good")
      ->type_name("NAME")
      ->delimiter(',')
      ->allow_extra_args(false);
}

void add_replace_options(CLI::App& app, playbook::Replacement& replacement) {
  app.add_option("SERVER", replacement.leaving, "The server that leaves")
      ->type_name("")
      ->required();
  app.add_option(
         "--with", replacement.successor, "Its running successor; default: the others take over")
      ->type_name("SERVER");
}

void add_restart_options(CLI::App& app, upgrade::PlanSource& source) {
  app.add_option("--only", source.only, "Restart only these servers")
      ->type_name("SERVERS")
      ->delimiter(',')
      ->allow_extra_args(false);
  add_maintenance_options(app, source);
}

// `playbook_name`: empty if the plan or --playbook chooses it.
Run define_upgrade(CLI::App& app, const std::string& playbook_name) {
  auto options = std::make_shared<upgrade::UpgradeOptions>();
  options->source.playbook = playbook_name;
  if (playbook_name == playbook::kReplace) add_replace_options(app, options->source.replacement);
  if (playbook_name.empty()) {
    add_plan_options(app, options->source);
    add_maintenance_options(app, options->source);
  } else {
    add_cluster_options(app, options->source);
  }
  if (playbook_name == playbook::kRepair) add_repair_options(app, options->source.repair);
  if (playbook_name == "restart") add_restart_options(app, options->source);
  app.add_flag("-y,--yes", options->yes, "Skip the confirmation; this accepts no risk");
  auto dry_run = std::make_shared<bool>(false);
  app.add_flag("--dry-run", *dry_run, "Only show what would happen; with -v, every step");
  add_run_options(app, options->run_options);
  return [options, dry_run](const Globals& globals) {
    const auto& source = options->source;
    if (source.playbook.empty() && !source.is_file() && !source.names_release()) {
      print_error(
          "no release given; name it with --to, or pass a plan file, for example:\n"
          "  natsctl upgrade --to latest http://127.0.0.1:8222");
      return run::kUsageError;
    }
    return *dry_run ? upgrade::show_plan(globals, source)
                    : upgrade::upgrade_cluster(globals, *options);
  };
}

}  // namespace

Command upgrade_command() {
  return {"upgrade", "Upgrade the cluster, one node at a time", [](CLI::App& app) {
            return define_upgrade(app, "");
          }};
}

Command restart_command() {
  return {"restart", "Restart the servers, one at a time", [](CLI::App& app) {
            return define_upgrade(app, "restart");
          }};
}

Command repair_command() {
  return {"repair", "Rebuild damaged replicas, or remove a peer that is gone", [](CLI::App& app) {
            return define_upgrade(app, playbook::kRepair);
          }};
}

Command replace_command() {
  return {"replace", "Move a server's streams and clients away, and remove it", [](CLI::App& app) {
            return define_upgrade(app, playbook::kReplace);
          }};
}

}  // namespace cli
