// SPDX-License-Identifier: Apache-2.0

// The runs, report and journal commands: show past runs.
#include "cli/command.h"
#include "cli/optional_cluster.h"
#include "commands/history.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

template <class Options>
std::shared_ptr<Options> run_option(CLI::App& app) {
  auto options = std::make_shared<Options>();
  app.add_option("RUN", options->run, "Run ID or a unique part of it; default: the latest run")
      ->type_name("");
  return options;
}

}  // namespace

Command runs_command() {
  return {
      "runs", "List this machine's runs, or all changes of a cluster", [](CLI::App& app) -> Run {
        auto cluster = std::make_shared<commands::PlanSource>();
        add_cluster_options(app, *cluster);
        return [cluster](const Globals& globals) {
          return names_cluster(globals, *cluster) ? commands::list_changes(globals, *cluster)
                                                  : commands::list_runs(globals);
        };
      }};
}

Command report_command() {
  return {"report", "Show the steps and the result of a run", [](CLI::App& app) -> Run {
            auto options = run_option<commands::ReportOptions>(app);
            app.add_option("--html", options->html, "Write the report as an HTML page to this file")
                ->type_name("FILE");
            app.add_option("--junit", options->junit, "Write the report as JUnit XML to this file")
                ->type_name("FILE");
            add_web_options(app, options->web);
            return [options](const Globals& globals) {
              return commands::show_report(globals, *options);
            };
          }};
}

Command journal_command() {
  return {"journal",
          "Replay or follow the output of a run; -v shows every step",
          [](CLI::App& app) -> Run {
            auto options = run_option<commands::JournalOptions>(app);
            app.add_flag("-f,--follow",
                         options->follow,
                         "Follow the run until it stops; works from any terminal");
            return [options](const Globals& globals) {
              return commands::show_journal(globals, *options);
            };
          }};
}

}  // namespace cli
