// SPDX-License-Identifier: Apache-2.0

// The add-temp-node and remove-temp-node commands: manage the temporary node for manual upgrades.
#include "commands/temp_node.h"

#include "cli/command.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

namespace {

Command make_temp_node_command(const std::string& name, const std::string& summary, bool add) {
  return {name, summary, [add](CLI::App& app) -> Run {
            auto options = std::make_shared<commands::TempNodeOptions>();
            if (add) {
              add_release_options(app, options->source);
              app.add_flag("--access-only",
                           options->access_only,
                           "Accept no clients; only give natsctl access to every account");
            }
            add_cluster_options(app, options->source);
            add_take_over_option(app, options->run_options);
            return [options, add](const Globals& globals) {
              return commands::change_temp_node(globals, *options, add);
            };
          }};
}

}  // namespace

Command add_temp_node_command() {
  return make_temp_node_command(
      "add-temp-node", "Start an extra server for clients to use during a manual upgrade", true);
}

Command remove_temp_node_command() {
  return make_temp_node_command("remove-temp-node", "Drain and remove the temporary node", false);
}

}  // namespace cli
