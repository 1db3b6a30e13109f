// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/manifest.h"
#include "backup/restore_plan.h"
#include "commands/plan_source.h"
#include "commands/settings.h"

#include <string>

// The backup and restore commands. Both return the exit code.
namespace commands {

struct BackupOptions {
  PlanSource source;
  std::string directory;  // gets a subdirectory for the backup; empty: policy.jetstream.backup
  backup::Selection selection;
  bool tries_restore = false;
  bool is_dry_run = false;
};

int back_up_cluster(const Settings& settings, const BackupOptions& options);

struct RestoreOptions {
  PlanSource source;
  std::string directory;  // of one backup
  backup::Selection selection;
  std::string into_account;
  backup::ConfigChanges changes;
  bool yes = false;
  bool is_dry_run = false;
};

int restore_cluster(const Settings& settings, const RestoreOptions& options);

}  // namespace commands
