// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/wait.h"
#include "commands/settings.h"
#include "findings/acceptances.h"

#include <string>

// The output that the backup and restore commands share.
namespace commands {

// Prints this thread's progress on stderr, every few seconds, until the end of the scope.
base::ProgressScope print_progress();

// Returns the first line of an overview, such as "prod  backup   3 streams".
std::string transfer_headline(const Settings& settings,
                              const plan::Plan& plan,
                              const std::string& facts);

struct TransferResult {
  run::Reason reason = run::Reason::succeeded;
  std::string text = {};
  findings::Findings findings = {};  // in JSON only; the text has shown them
  base::Json json = {};              // further keys
};

// Prints the last line of the command, or its JSON object. Returns the exit code.
int report_transfer(const Settings& settings,
                    const findings::Acceptances& accepted,
                    const TransferResult& result);

// Reports an error that has ended the command. `if_interrupted` says what Ctrl-C has left.
int fail_transfer(const Settings& settings,
                  const base::Error& error,
                  const std::string& if_interrupted);

}  // namespace commands
