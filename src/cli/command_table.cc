// SPDX-License-Identifier: Apache-2.0
#include "base/contains.h"
#include "base/text.h"
#include "cli/command.h"

#include <CLI/CLI.hpp>

namespace cli {

namespace {

// Marks a command that runs checks or gates, and so can meet a risk.
Command with_accept(Command command) {
  command.has_accept_option = true;
  return command;
}

}  // namespace

const std::vector<Command>& command_table() {
  // In the order in which help lists them.
  static const std::vector<Command> kTable = {
      discover_command(),
      with_accept(check_command()),
      explain_command(),
      with_accept(plan_command()),
      with_accept(rehearse_command()),
      with_accept(drill_command()),
      with_accept(upgrade_command()),
      status_command(),
      pause_command(),
      with_accept(resume_command()),
      with_accept(abort_command()),
      with_accept(rollback_command()),
      runs_command(),
      report_command(),
      journal_command(),
      runbook_command(),
      with_accept(add_temp_node_command()),
      with_accept(remove_temp_node_command()),
      with_accept(drain_command()),
      with_accept(rebalance_command()),
      up_command(),
      down_command(),
      sub_command(),
      pub_command(),
      request_command(),
      schema_command(),
      completion_command(),
      man_pages_command(),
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

void add_plan_options(CLI::App& app, upgrade::PlanFiles& files) {
  app.add_option("PLAN", files.plan, "Path of the plan file")->required()->type_name("");
  app.add_option(
         "--playbook", files.playbook, "Name of a built-in playbook, or path of a playbook file")
      ->type_name("NAME");
}

void add_run_options(CLI::App& app, upgrade::RunOptions& options) {
  app.add_option(
         "--deadline", options.deadline, "Pause the run after this duration, for example 30m")
      ->type_name("DURATION");
  app.add_option("--report", options.html, "Additional file for the HTML report")
      ->type_name("FILE");
  add_take_over_option(app, options);
}

void add_take_over_option(CLI::App& app, upgrade::RunOptions& options) {
  app.add_flag("--take-over",
               options.take_over,
               "Take over the node leases of a natsctl that no longer runs");
}

}  // namespace cli
