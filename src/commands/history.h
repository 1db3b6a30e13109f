// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/settings.h"
#include "web/options.h"

#include <string>

// Commands that list the runs in the state directory, and show their reports and journals. Each
// function prints its own errors and returns the exit code.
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
int show_report(const Settings& settings, const ReportOptions& options);
int show_journal(const Settings& settings, const JournalOptions& options);

}  // namespace commands
