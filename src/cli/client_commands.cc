// SPDX-License-Identifier: Apache-2.0

// The drain and rebalance commands: move clients without stopping a server.
#include "cli/command.h"
#include "commands/move_clients.h"

#include <memory>

#include <CLI/CLI.hpp>

namespace cli {

Command drain_command() {
  return {"drain",
          "Move a node's clients to other servers without stopping the node",
          [](CLI::App& app) -> Run {
            auto node = std::make_shared<std::string>();
            auto source = std::make_shared<commands::PlanSource>();
            app.add_option("NODE", *node, "Name of the node")->required()->type_name("");
            add_cluster_options(app, *source);
            return [node, source](const Globals& globals) {
              return commands::drain_node(globals, *source, *node);
            };
          }};
}

Command rebalance_command() {
  return {"rebalance", "Distribute clients evenly across the servers", [](CLI::App& app) -> Run {
            auto source = std::make_shared<commands::PlanSource>();
            add_cluster_options(app, *source);
            return [source](const Globals& globals) {
              return commands::rebalance_clients(globals, *source);
            };
          }};
}

}  // namespace cli
