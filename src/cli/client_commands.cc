// SPDX-License-Identifier: Apache-2.0

// The drain and rebalance commands: move clients without stopping a server.
#include "cli/command.h"
#include "upgrade/move_clients.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command drain_command() {
  return {"drain",
          "Move a node's clients to other servers without stopping the node",
          [](CLI::App& app) -> Run {
            auto options = std::make_shared<upgrade::MoveOptions>();
            app.add_option("NODE", options->node, "Name of the node")->required()->type_name("");
            add_cluster_options(app, options->source);
            return [options](const Globals& globals) {
              return upgrade::drain_node(globals, *options);
            };
          }};
}

Command rebalance_command() {
  return {"rebalance", "Distribute clients evenly across the servers", [](CLI::App& app) -> Run {
            auto options = std::make_shared<upgrade::MoveOptions>();
            add_cluster_options(app, options->source);
            app.add_option("--max-over-mean",
                           options->max_over_mean,
                           "Maximum clients per server, relative to the mean; default 1.2")
                ->check(CLI::Range(1.0, 100.0).description(""))
                ->type_name("RATIO");
            return [options](const Globals& globals) {
              return upgrade::rebalance_clients(globals, *options);
            };
          }};
}

}  // namespace cli
