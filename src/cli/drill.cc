// SPDX-License-Identifier: Apache-2.0

// The drill command: finds the applications that would not survive the restart of their server.
#include "commands/drill.h"

#include "cli/command.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command drill_command() {
  return {
      "drill",
      "Close one connection per application to test whether it reconnects",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<commands::DrillOptions>();
        add_cluster_options(app, options->source);
        app.add_option("--exclude", options->exclude, "Applications to skip, such as 'APP/bill*'")
            ->allow_extra_args(false)
            ->type_name("PATTERN");
        app.add_option("--interval", options->interval, "Pause before each disconnect; default 1s")
            ->type_name("DURATION");
        app.add_option("--timeout", options->timeout, "Time to wait for a reconnect; default 30s")
            ->type_name("DURATION");
        app.add_flag("-y,--yes", options->yes, "Skip the confirmation");
        app.add_flag("--dry-run", options->dry_run, "List the applications without testing them");
        return [options](const Globals& globals) { return commands::run_drill(globals, *options); };
      }};
}

}  // namespace cli
