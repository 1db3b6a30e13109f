// SPDX-License-Identifier: Apache-2.0
#include "config/config_files.h"

#include "base/process.h"
#include "config/read_config.h"
#include "config/server_args.h"
#include "platform/platform.h"

namespace config {

namespace {

base::Command test_command(const plan::Node& node, const plan::fs::path& binary) {
  return {{binary.string(), "-t", "-c", node.config.string()}, std::chrono::seconds(10)};
}

// Returns the words that run a command in the server's directory. The env of BusyBox has no -C, but
// a shell may drop variables with names such as `a.b`.
std::vector<std::string> change_directory(const platform::ServerContext& context) {
  constexpr auto kPlain = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_0123456789";
  for (const auto& variable : context.environment) {
    if (variable.first.find_first_not_of(kPlain) != std::string::npos)
      return {"env", "-C", context.directory.string()};
  }
  return {"/bin/sh", "-c", R"(cd "$0" && exec "$@")", context.directory.string()};
}

// Tests the config in the same way as the node's server reads it. On this host the test does not
// run as the server's user, which may have no access to the plan's binary.
base::Result<base::CommandResult> test_config(platform::Executor& executor,
                                              const plan::Node& node,
                                              const plan::fs::path& binary) {
  auto command = test_command(node, binary);
  command.as_server = platform::traits_of(node.executor).has_foreign_paths;
  if (command.as_server) return executor.run(command);
  const auto context = TRY(executor.context());
  command.environment.assign(context.environment.begin(), context.environment.end());
  if (!context.directory.empty()) {
    const auto prefix = change_directory(context);
    command.argv.insert(command.argv.begin(), prefix.begin(), prefix.end());
  }
  return base::run_command(command);
}

base::Result<platform::Facts> facts_of(const ServerOnHost& server) {
  if (server.host) return *server.host;
  return server.executor.facts();
}

// Returns the digest of the config file as computed by the running binary.
base::Result<std::string> digest_of_file(const ServerOnHost& server) {
  const auto facts = TRY(facts_of(server));
  auto binary = facts.running ? facts.running->binary : plan::fs::path();
  if (binary.empty()) binary = TRY(server.executor.program(facts.active_release));
  const auto result = TRY(server.executor.run(test_command(server.node, binary)));
  return result.ok() ? digest_in(result.output) : std::string();
}

// Returns whether the running server was started with another config file than the plan names.
bool runs_other_file(const ServerOnHost& server) {
  const auto& node = server.node;
  if (platform::traits_of(node.executor).uses_images || node.config.empty()) return false;
  const auto facts = facts_of(server);
  if (!facts || !facts->running) return false;
  const plan::fs::path file = find_config_argument(facts->running->command);
  return !file.empty() &&
         absolute_path(node, file).lexically_normal() != node.config.lexically_normal();
}

}  // namespace

std::string find_rejection(platform::Executor& executor,
                           const plan::Node& node,
                           const plan::fs::path& binary) {
  if (node.config.empty()) return {};
  const auto outcome = test_config(executor, node, binary);
  if (!outcome) return outcome.error().what;
  if (outcome->ok()) return {};
  const auto reason = redact_variables(outcome->output);
  return reason.empty() ? "exit status " + std::to_string(outcome->status) : reason;
}

std::string digest_in(const std::string& output) {
  const auto begin = output.find("(sha256:");
  const auto end = output.find(')', begin == std::string::npos ? 0 : begin);
  if (begin == std::string::npos || end == std::string::npos) return {};
  return output.substr(begin + 1, end - begin - 1);
}

std::optional<bool> has_same_digest(const ServerOnHost& server) {
  const auto loaded = server.varz.config_digest.value_or("");
  if (loaded.empty() || server.node.config.empty()) return std::nullopt;
  const auto text = server.executor.read_file(server.node.config);
  if (!text || text->find('$') != std::string::npos || text->find("include") != std::string::npos)
    return std::nullopt;
  const auto on_disk = digest_of_file(server);
  if (!on_disk || on_disk->empty()) return std::nullopt;
  return *on_disk == loaded;
}

std::optional<std::set<std::string>> find_edited_files(const ServerOnHost& server,
                                                       const ServerConfig& config) {
  const auto& files = config.files();
  std::set<std::string> edited;
  if (files.empty()) return edited;
  if (const auto is_same = has_same_digest(server)) return *is_same ? edited : files;
  if (server.varz.config_load_time == base::WallTime()) return std::nullopt;
  if (runs_other_file(server)) return files;
  for (const auto& file : files) {
    const auto time = server.executor.change_time(file);
    if (!time) return std::nullopt;
    if (*time > server.varz.config_load_time) edited.insert(file);
  }
  return edited;
}

bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz) {
  return varz.server_id != before.server_id || varz.config_load_time - varz.start > before.up;
}

}  // namespace config
