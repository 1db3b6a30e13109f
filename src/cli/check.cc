// SPDX-License-Identifier: Apache-2.0
#include "cli/check.h"

#include "cli/command.h"
#include "commands/check.h"
#include "rehearsal/manifest_review.h"

#include <CLI/CLI.hpp>

namespace cli {

CLI::Option* add_manifests_option(CLI::App& app, std::string& file) {
  return with_reader(
      app.add_option("--manifests",
                     file,
                     "Check this output of `helm template` or `kustomize build`; - is "
                     "standard input")
          ->type_name("FILE"),
      read_plan_argument);
}

void add_ci_report_options(CLI::App& app, std::string& junit, std::string& summary) {
  app.add_option("--junit", junit, "Write the result as JUnit XML to this file")->type_name("FILE");
  app.add_option("--summary",
                 summary,
                 "Write the result as Markdown to this file; default: $GITHUB_STEP_SUMMARY")
      ->envname("GITHUB_STEP_SUMMARY")
      ->type_name("FILE");
}

Command check_command() {
  return {"check",
          "Check whether the cluster can be upgraded, and to which version",
          [](CLI::App& app) -> Run {
            auto options = std::make_shared<rehearsal::ManifestOptions>();
            add_plan_options(app, options->source);
            add_maintenance_options(app, options->source);
            add_manifests_option(app, options->manifests);
            app.add_option("--snapshot",
                           options->snapshot,
                           "Compare the manifests with this file of `natsctl discover --snapshot`")
                ->type_name("FILE");
            add_ci_report_options(app, options->junit, options->summary);
            return [options](const Globals& globals) {
              if (options->adopt_argument()) return rehearsal::check_manifests(globals, *options);
              if (options->snapshot.empty() && options->junit.empty() &&
                  !std::ranges::contains(globals.arguments, "--summary"))
                return commands::check_plan(globals, options->source);
              return fail(
                  globals.output,
                  run::Reason::usage_error,
                  "--snapshot, --junit and --summary need --manifests; to check an upgrade with "
                  "them, use natsctl rehearse");
            };
          }};
}

}  // namespace cli
