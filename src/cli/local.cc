// SPDX-License-Identifier: Apache-2.0

// The up and down commands: run the plan's servers as processes on this host.
#include "cli/command.h"
#include "cli/option_values.h"
#include "rehearsal/local_cluster.h"

#include <CLI/CLI.hpp>

namespace cli {

namespace {

using Operation = int (*)(const Globals&, const std::string& plan_file);

Command make_local_cluster_command(const std::string& name,
                                   const std::string& summary,
                                   Operation operation) {
  return {name, summary, [operation](CLI::App& app) -> Run {
            auto plan = std::make_shared<std::string>();
            with_reader(app.add_option("PLAN", *plan, "Path to the plan file"), read_plan_argument)
                ->required()
                ->type_name("");
            return [plan, operation](const Globals& globals) { return operation(globals, *plan); };
          }};
}

}  // namespace

Command up_command() {
  return make_local_cluster_command(
      "up", "Start the plan's servers on this host", rehearsal::start_local_cluster);
}

Command down_command() {
  return make_local_cluster_command(
      "down",
      "Stop the plan's servers on this host and delete their `executor.dir`",
      rehearsal::stop_local_cluster);
}

}  // namespace cli
