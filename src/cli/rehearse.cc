// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/rehearse.h"

#include "cli/check.h"
#include "cli/command.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command rehearse_command() {
  return {
      "rehearse",
      "Rehearse the upgrade on a local sandbox cluster under traffic",
      [](CLI::App& app) -> Run {
        auto options = std::make_shared<rehearsal::Options>();
        add_plan_options(app, options->source);
        app.add_option("--from-binary",
                       options->from_binary,
                       "nats-server binary for the current version; default: the official release")
            ->type_name("FILE");
        app.add_option("--snapshot",
                       options->snapshot,
                       "Rehearse without cluster access, using a file written by `natsctl discover "
                       "--snapshot`")
            ->type_name("FILE");
        app.add_option("--config",
                       options->config,
                       "Rehearse a reload of this config file or directory first; {node} expands "
                       "to each server's name")
            ->type_name("PATH");
        add_manifests_option(app, options->manifests)->excludes("--config");
        app.add_option("--data",
                       options->data_limit,
                       "Maximum JetStream data to generate, before replication; default: 200M")
            ->type_name("SIZE");
        add_ci_report_options(app, options->junit, options->summary);
        app.add_option("--report", options->html, "Write the HTML report to this file")
            ->type_name("FILE");
        app.add_option("--deadline", options->deadline, "Stop after this time, for example 10m")
            ->type_name("DURATION");
        return [options](const Globals& globals) { return rehearsal::rehearse(globals, *options); };
      }};
}

}  // namespace cli
