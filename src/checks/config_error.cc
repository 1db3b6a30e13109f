// SPDX-License-Identifier: Apache-2.0

#include "base/process.h"
#include "checks/preflight.h"
#include "config/server_config.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace checks {

using base::Result;

namespace {

// Tests the config in the same way as the node's server reads it. On this host the test does not
// run as the server's user, which may have no access to the plan's binary.
Result<base::CommandResult> try_config(platform::Executor* executor,
                                       const plan::Node& node,
                                       const std::filesystem::path& binary) {
  base::Command command{{binary.string(), "-t", "-c", node.config.string()},
                        std::chrono::seconds(10)};
  if (!executor) return base::run_command(command);
  command.as_server = platform::traits_of(node.executor).has_foreign_paths;
  if (command.as_server) return executor->run(command);
  const auto context = TRY(executor->context());
  command.environment.assign(context.environment.begin(), context.environment.end());
  if (!context.directory.empty())
    command.argv.insert(command.argv.begin(), {"env", "-C", context.directory.string()});
  return base::run_command(command);
}

}  // namespace

std::string config_error(platform::Executor* executor,
                         const plan::Node& node,
                         const std::filesystem::path& binary,
                         const std::string& version) {
  if (node.config.empty()) return {};
  const auto outcome = try_config(executor, node, binary);
  if (!outcome) return outcome.error().what;
  if (outcome->ok()) return {};
  return fmt::format(
      "{} rejects its config: {}", version, config::redact_variables(outcome->output));
}

}  // namespace checks
