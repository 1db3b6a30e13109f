// SPDX-License-Identifier: Apache-2.0
#include "base/contains.h"
#include "base/text.h"
#include "cli/command.h"

#include <CLI/CLI.hpp>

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

std::function<std::string(const std::string&)> one_of(std::vector<std::string> values) {
  return [values = std::move(values)](const std::string& word) -> std::string {
    if (base::contains(values, word)) return {};
    return "invalid value '" + word + "'; expected one of " + base::join(values, ", ");
  };
}

void add_take_over_option(CLI::App& app, upgrade::RunOptions& options) {
  app.add_flag("--take-over",
               options.take_over,
               "Take over from an earlier run: its node leases, pending work, missing clients and "
               "unverified streams");
  // Hidden: for natsctl processes that a rehearsal starts.
  app.add_flag("--await-acknowledgment", options.await_acknowledgment)->group("");
}

}  // namespace cli
