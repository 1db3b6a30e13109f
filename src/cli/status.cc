// SPDX-License-Identifier: Apache-2.0

// The status command: prints the cluster table, once or continuously.
#include "commands/status.h"

#include "cli/command.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command status_command() {
  return {"status",
          "Show the status of every node; exit with code 3 if any is unhealthy",
          [](CLI::App& app) -> Run {
            auto options = std::make_shared<commands::StatusOptions>();
            add_cluster_options(app, options->source);
            auto* watch = app.add_flag("-w,--watch", options->watch, "Refresh until interrupted");
            app.add_option("--interval", options->interval, "Refresh interval")
                ->type_name("DURATION")
                ->needs(watch);
            return [options](const Globals& globals) {
              return commands::show_status(globals, *options);
            };
          }};
}

}  // namespace cli
