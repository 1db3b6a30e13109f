// SPDX-License-Identifier: Apache-2.0
#include "base/contains.h"
#include "base/text.h"
#include "cli/command.h"

#include <cstdio>
#include <iostream>

#include <unistd.h>

namespace cli {

const std::vector<Command>& command_table() {
  // In the order in which help lists them.
  static const std::vector<Command> kTable = {
      discover_command(),
      check_command(),
      plan_command(),
      rehearse_command(),
      drill_command(),
      upgrade_command(),
      status_command(),
      pause_command(),
      resume_command(),
      abort_command(),
      rollback_command(),
      runs_command(),
      report_command(),
      journal_command(),
      runbook_command(),
      add_temp_node_command(),
      remove_temp_node_command(),
      drain_command(),
      rebalance_command(),
      up_command(),
      down_command(),
      sub_command(),
      pub_command(),
      request_command(),
      schema_command(),
      completion_command(),
      version_command(),
  };
  return kTable;
}

void print_line(const std::string& line) {
  print(line + "\n");
}

void print(const std::string& text) {
  const auto shown = output::for_terminal(text);
  std::fwrite(shown.data(), 1, shown.size(), stdout);
  std::fflush(stdout);
}

void print_error(const std::string& line) {
  const auto text = "natsctl: " + output::for_terminal(line) + "\n";
  std::fflush(stdout);  // keeps the order of stdout and stderr when both go to one file
  std::fwrite(text.data(), 1, text.size(), stderr);
}

std::function<std::string(const std::string&)> one_of(std::vector<std::string> values) {
  return [values = std::move(values)](const std::string& word) -> std::string {
    if (base::contains(values, word)) return {};
    return "invalid value '" + word + "'; expected one of " + base::join(values, ", ");
  };
}

int ask_to_confirm(const std::string& question) {
  if (::isatty(STDIN_FILENO) != 1) {
    print_error(
        "cannot ask for confirmation: stdin is not a terminal; pass --yes, or --dry-run to "
        "preview");
    return run::kUsageError;
  }
  print(question + " [y/N] ");
  std::string reply;
  std::getline(std::cin, reply);
  if (reply == "y" || reply == "Y" || reply == "yes") return run::kSuccess;
  print_line("nothing was changed");
  return run::kAborted;
}

int fail(const base::Error& error, int exit_code) {
  print_error(error.what);
  return exit_code;
}

}  // namespace cli
