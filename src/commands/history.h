// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "commands/settings.h"
#include "run/cluster_history.h"
#include "web/options.h"

#include <string>

// Commands that list the runs in the state directory or the changes of a cluster, and show reports and
// journals. Each function prints its own errors and returns the exit code.
namespace commands {

struct ReportOptions {
  std::string run;
  std::string html;
  std::string junit;
  web::Options web = {};
};

struct JournalOptions {
  std::string run;
  bool follow = false;  // keep printing until the run stops or Ctrl-C
};

int list_runs(const Settings& settings);
int list_changes(const Settings& settings, const PlanSource& cluster);
int show_report(const Settings& settings, const ReportOptions& options);
int show_journal(const Settings& settings, const JournalOptions& options);

// A cluster and the history that its servers have stored.
struct OpenedHistory {
  std::unique_ptr<Session> session = {};  // null after an error, which has been printed
  int exit_code = run::kSuccess;
  run::ClusterHistory history = {};
};

// Needs neither healthy servers nor the release that a plan names. Prints what could not be read.
OpenedHistory open_history(const Settings& settings, const PlanSource& cluster);

}  // namespace commands
