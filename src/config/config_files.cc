// SPDX-License-Identifier: Apache-2.0
#include "config/config_files.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "config/config_editor.h"
#include "config/read_config.h"
#include "platform/fact_cache.h"
#include "platform/platform.h"

#include <algorithm>
#include <iterator>
#include <regex>

#include <fmt/core.h>

namespace config {

namespace {

constexpr int kCannotExecuteStatus = 126;  // shell exit status

// The cache key for the digest printed by the most recent config test, with any binary.
platform::HostQuery digest_cache_key(const plan::Node& node) {
  return {"config-digest", node.config.string()};
}

base::Command test_command(const plan::Node& node, const plan::fs::path& binary) {
  return {.argv = {binary.string(), "-t", "-c", node.config.string()},
          .timeout = std::chrono::seconds(10),
          .as_server = true};
}

// Tests the config as the server's user. If that user cannot access the binary's directory, natsctl
// opens the file on its behalf. If the user cannot execute it either, only the staged copy is
// tested.
base::Result<base::CommandResult> test_config(platform::Executor& executor,
                                              const plan::Node& node,
                                              const plan::fs::path& binary) {
  auto command = test_command(node, binary);
  auto result = TRY(executor.run(command));
  if (result.status != kCannotExecuteStatus || platform::traits_of(node.executor).has_foreign_paths)
    return result;
  const auto facts = TRY(executor.facts());
  if (!facts.running || facts.running->binary == binary ||
      base::is_below(binary, node.executor.dir))
    return result;
  command.input_file = binary;
  result = TRY(executor.run(command));
  return result.status == kCannotExecuteStatus ? base::CommandResult() : result;
}

base::Result<platform::Facts> facts_of(const ServerOnHost& server) {
  if (server.host) return *server.host;
  return server.executor.facts();
}

bool may_use_environment(const std::string& config) {
  return config.contains('$') || config.contains("include");
}

}  // namespace

base::Result<std::string> digest_of_file(const ServerOnHost& server) {
  const auto facts = TRY(facts_of(server));
  auto binary = facts.running ? facts.running->binary : plan::fs::path();
  if (binary.empty()) binary = TRY(server.executor.binary_path(facts.active_release));
  auto command = test_command(server.node, binary);
  command.as_server = !platform::traits_of(server.node.executor).uses_images;
  const auto result = TRY(server.executor.run(command));
  return result.ok() ? digest_in(result.output) : std::string();
}

base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary) {
  if (node.config.empty()) return std::string();
  const auto outcome = TRY(test_config(executor, node, binary));
  if (outcome.ok())
    platform::cache_response(node.executor, digest_cache_key(node), digest_in(outcome.output));
  return rejection_in(outcome);
}

// New config files cannot be tested unchanged in a temporary directory, because they use absolute
// paths. This tests a single file instead, with includes inlined and paths pointing to the new
// certificates.
base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary,
                                         const ServerConfig& config) {
  if (config.new_files().empty()) return find_rejection(executor, node, binary);

  const auto directory = "/tmp/natsctl-" + base::to_base64url(base::random_bytes(12)) + "/";
  platform::Files files;
  std::map<std::string, std::string> originals;
  auto trial = config;
  ConfigEditor(trial).replace_paths([&](const std::string& path) {
    const auto* text = config.new_text_of(path);
    if (!text) return path;
    auto moved = fmt::format("{}{}.pem", directory, files.size());
    files[moved] = *text;
    originals[moved] = path;
    return moved;
  });

  auto command = test_command(node, binary);
  command.argv.back() = directory + "test.conf";
  files[command.argv.back()] = trial.text();
  const auto outcome = TRY(executor.run_with_files(command, files));
  auto reason = std::regex_replace(
      rejection_in(outcome), std::regex(command.argv.back() + R"(:\d+:\d+: )"), "");
  for (const auto& [moved, path] : originals)
    reason = base::replace_all(reason, moved, path);
  return reason;
}

base::Result<std::string> read_next_file(platform::Executor& executor,
                                         const ServerConfig& config,
                                         const plan::fs::path& file) {
  if (const auto* text = config.new_text_of(file)) return *text;
  return executor.read_file(file);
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
  // A mismatch proves nothing, because other versions may compute the digest differently.
  if (platform::find_cached_response(server.node.executor, digest_cache_key(server.node)) == loaded)
    return true;
  if (platform::traits_of(server.node.executor).uses_images) {
    const auto text = server.executor.read_file(server.node.config);
    if (!text || may_use_environment(*text)) return std::nullopt;
  }
  const auto on_disk = digest_of_file(server);
  if (!on_disk || on_disk->empty()) return std::nullopt;
  return *on_disk == loaded;
}

std::optional<PendingEdit> find_pending_edit(const ServerOnHost& server,
                                             const ServerConfig& config) {
  PendingEdit replacement{.is_certain = true};
  for (const auto& file : config.files()) {
    if (config.new_text_of(file)) replacement.files.push_back(file);
  }
  if (!replacement.files.empty()) return replacement;

  const auto is_same = has_same_digest(server);
  if (is_same.value_or(false)) return std::nullopt;
  PendingEdit edit{.is_certain = is_same.has_value()};
  std::ranges::copy_if(config.files(), std::back_inserter(edit.files), [&](const auto& file) {
    return may_have_changed(server, config, file);
  });
  if (edit.is_certain && edit.files.empty())
    edit.files.assign(config.files().begin(), config.files().end());
  return edit.files.empty() ? std::nullopt : std::optional(edit);
}

bool may_have_changed(const ServerOnHost& server,
                      const ServerConfig& config,
                      const plan::fs::path& file) {
  const auto loaded = server.varz.config_load_time;
  if (loaded == base::WallTime() || config.new_text_of(file)) return true;
  const auto time = server.executor.change_time(file);
  return !time || *time > loaded;
}

bool has_loaded_since(const cluster::NodeBaseline& before, const nats::Varz& varz) {
  return varz.server_id != before.server_id || varz.config_load_time - varz.start > before.up;
}

}  // namespace config
