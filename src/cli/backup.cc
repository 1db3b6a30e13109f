// SPDX-License-Identifier: Apache-2.0

// The backup and restore commands.
#include "commands/backup.h"

#include "cli/command.h"
#include "cli/option_values.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

void add_selection_options(CLI::App& app, backup::Selection& selection) {
  add_list_option(app, "--accounts", selection.accounts, "Only the streams of these accounts")
      ->type_name("NAMES");
  add_list_option(app, "--streams", selection.streams, "Only these streams: ORDERS,APP/*")
      ->type_name("STREAMS");
}

Run define_backup(CLI::App& app) {
  auto options = std::make_shared<commands::BackupOptions>();
  add_cluster_options(app, options->source);
  app.add_option("--dir", options->directory, "Directory for backups; default: the plan's")
      ->type_name("DIR");
  add_selection_options(app, options->selection);
  app.add_flag("--trial-restore",
               options->tries_restore,
               "Then restore each stream into a throwaway server on this host");
  app.add_option(
         "--binary", options->source.binary, "nats-server for the trial and the temporary node")
      ->type_name("FILE");
  app.add_flag("--dry-run", options->is_dry_run, "Only show the size and what would be left out");
  return [options](const Globals& globals) { return commands::back_up_cluster(globals, *options); };
}

Run define_restore(CLI::App& app) {
  auto options = std::make_shared<commands::RestoreOptions>();
  add_cluster_options(app, options->source);
  app.add_option("--from", options->directory, "Directory of the backup")
      ->type_name("DIR")
      ->required();
  add_selection_options(app, options->selection);
  app.add_option("--into-account", options->into_account, "Restore into this account instead")
      ->type_name("NAME");
  app.add_option(
         "--replicas", options->changes.replicas, "Replica count; default: as in the backup")
      ->type_name("N")
      ->check(one_of({"1", "2", "3", "4", "5"}));
  app.add_flag("--ignore-placement",
               options->changes.drops_placement,
               "Remove the cluster and tags from the streams' placement");
  app.add_option("--binary", options->source.binary, "nats-server for the temporary node")
      ->type_name("FILE");
  app.add_flag("-y,--yes", options->yes, "Skip the confirmation; does not accept any risks");
  app.add_flag("--dry-run", options->is_dry_run, "Only check the backup and the cluster");
  return [options](const Globals& globals) { return commands::restore_cluster(globals, *options); };
}

}  // namespace

Command backup_command() {
  return {"backup", "Save and verify every stream and consumer", define_backup};
}

Command restore_command() {
  return {"restore", "Bring streams and consumers back from a backup", define_restore};
}

}  // namespace cli
