// SPDX-License-Identifier: Apache-2.0
#include "checks/binary_version.h"

#include "base/process.h"
#include "base/text.h"
#include "checks/preflight.h"
#include "config/server_config.h"

#include <fmt/core.h>

namespace checks {

using base::Error;
using base::ErrorCode;
using base::Result;

Result<std::string> version_of(const std::filesystem::path& binary) {
  const auto outcome = TRY(base::run_command({{binary.string(), "-v"}, std::chrono::seconds(10)}));
  const auto text = base::trim(outcome.output);
  const auto marker = text.rfind(": v");
  if (!outcome.ok() || marker == std::string_view::npos ||
      text.find('\n') != std::string_view::npos) {
    return Error(ErrorCode::protocol,
                 fmt::format("{} -v: exit status {}, output '{}'; expected 'nats-server: vX.Y.Z'",
                             binary.string(),
                             outcome.status,
                             text.substr(0, 100)));
  }
  return std::string(text.substr(marker + 3));
}

Result<plan::Release> release_of_temp(const plan::Plan& plan) {
  if (!plan.temp_node) return plan.release;
  if (plan.temp_node->binary.empty()) return plan.release_of(plan.temp_node->node);
  plan::Release release;
  release.binary = plan.temp_node->binary;
  release.version = TRY(version_of(release.binary));
  return release;
}

namespace {

// Tests the config in the same way as the node's server reads it. On this host the test does not
// run as the server's user, which may have no access to the plan's binary.
Result<base::CommandResult> try_config(platform::Executor* executor,
                                       const plan::Node& node,
                                       const std::filesystem::path& binary) {
  base::Command command{{binary.string(), "-t", "-c", node.config.string()},
                        std::chrono::seconds(10)};
  if (!executor) return base::run_command(command);
  command.as_server = node.executor.has_own_files();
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
