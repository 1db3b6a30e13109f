// SPDX-License-Identifier: Apache-2.0
#include "config/config_files.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/files.h"
#include "base/process.h"
#include "base/text.h"
#include "config/config_digest.h"
#include "config/config_editor.h"
#include "config/read_config.h"
#include "nats/config_parser.h"
#include "platform/config_test_arguments.h"
#include "platform/fact_cache.h"
#include "platform/platform.h"
#include "rules/behavior.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <mutex>
#include <regex>
#include <utility>

#include <fmt/core.h>

namespace config {

namespace {

constexpr int kCannotExecuteStatus = 126;  // shell exit status

// The cache key for the digest printed by the most recent config test, with any binary.
platform::HostQuery digest_cache_key(const plan::Node& node) {
  return {"config-digest", node.config.string()};
}

base::Command test_command(const plan::Node& node, const plan::fs::path& binary) {
  auto argv = platform::config_test_arguments(node);
  argv.insert(argv.begin(), binary.string());
  return {.argv = std::move(argv), .timeout = std::chrono::seconds(10), .as_server = true};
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

// New config files cannot be tested unchanged in a temporary directory, because they use absolute
// paths. A test gets a single file instead, with includes inlined and paths pointing to the new
// certificates. It has the values of the flags too, because `-t` applies those only in part.
struct TrialFiles {
  plan::fs::path config;
  platform::Files files = {};
  std::map<std::string, std::string> originals = {};  // the real path of each certificate
};

TrialFiles make_trial_files(const ServerConfig& config) {
  const auto directory = "/tmp/natsctl-" + base::to_base64url(base::random_bytes(12)) + "/";
  TrialFiles trial{.config = directory + "test.conf"};
  auto copy = config;
  ConfigEditor(copy).replace_paths([&](const std::string& path) {
    const auto* text = config.new_text_of(path);
    if (!text) return path;
    auto moved = fmt::format("{}{}.pem", directory, trial.files.size());
    trial.files[moved] = *text;
    trial.originals[moved] = path;
    return moved;
  });
  trial.files[trial.config] = copy.text();
  return trial;
}

base::Result<platform::Facts> facts_of(const ServerOnHost& server) {
  if (server.host) return *server.host;
  return server.executor.facts();
}

bool may_use_environment(const std::string& config) {
  return config.contains('$') || config.contains("include");
}

// Like has_same_digest(), but computes the digest of the files itself. That also works where `-t`
// does not have the server's files and variables, or prints a warning instead of a digest.
std::optional<bool> has_same_computed_digest(const ServerOnHost& server,
                                             const std::function<bool()>& has_newer_file) {
  // Only a Pod's variables can change while the server runs. Anywhere else, a mismatch without a
  // newer file means that natsctl reads the config differently from the server.
  if (server.node.config.empty() ||
      (!platform::uses_pod_template(server.node) && !has_newer_file()))
    return std::nullopt;
  const auto context = server.executor.context();
  const auto text = server.executor.read_file(server.node.config);
  if (!context || !text) return std::nullopt;

  bool has_variable = false;
  bool has_unknown_value = false;  // such as $(POD_IP), which the kubelet expands
  const auto variable = [&](const std::string& name) {
    auto value = context->variables()(name);
    has_variable = true;
    has_unknown_value |= value && value->contains("$(");
    return value;
  };
  const auto read = [&](const plan::fs::path& file) { return server.executor.read_file(file); };
  const auto tree = nats::parse_config(*text, server.node.config, variable, read);
  if (!tree) return std::nullopt;
  if (has_digest(*tree, *server.varz.config_digest)) return true;
  if (has_unknown_value || (!has_variable && !has_newer_file())) return std::nullopt;
  return false;
}

// Stands in for the digest that servers before 2.11 do not report. Files that are older than the
// server's last load are what it has loaded, so this process remembers them. It can then tell whether
// a hook or a configuration manager has changed them during the run, or only written them again.
std::optional<bool> is_same_as_last_seen(const ServerOnHost& server,
                                         const ServerConfig& config,
                                         bool has_newer_file) {
  struct Seen {
    base::WallTime loaded;
    std::string digest;
  };

  static std::mutex mutex;
  static std::map<std::pair<std::string, plan::fs::path>, Seen> seen;  // by server ID and config
  const std::pair key(server.varz.server_id, server.node.config);
  const Seen current{server.varz.config_load_time, digest_of_tree(config.tree_without_flags())};
  const std::lock_guard lock(mutex);
  if (!has_newer_file) seen.insert_or_assign(key, current);
  const auto last = seen.find(key);
  if (last == seen.end() || last->second.loaded != current.loaded) return std::nullopt;
  return last->second.digest == current.digest;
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

base::Result<std::string> find_rejection(platform::Executor& executor,
                                         const plan::Node& node,
                                         const plan::fs::path& binary,
                                         const ServerConfig& config) {
  if (config.new_files().empty()) return find_rejection(executor, node, binary);
  const auto trial = make_trial_files(config);
  const auto outcome =
      TRY(executor.run_with_files(test_command({.config = trial.config}, binary), trial.files));
  auto reason = std::regex_replace(
      rejection_in(outcome), std::regex(trial.config.string() + R"(:\d+:\d+: )"), "");
  for (const auto& [moved, path] : trial.originals)
    reason = base::replace_all(reason, moved, path);
  return reason;
}

// Source: nats-server main.go; server/reload.go, checkReload.
std::optional<bool> can_reload(platform::Executor& executor,
                               const std::string& version,
                               const ServerConfig& config) {
  constexpr int kNeedsRestartStatus = 3;
  if (!rules::Behavior("tests-reloads").is_in(version) || config.replaced() == nullptr)
    return std::nullopt;
  const auto facts = executor.facts();
  if (!facts || !facts->running) return std::nullopt;

  auto trial = make_trial_files(config);
  const auto loaded = trial.config.parent_path() / "loaded.conf";
  trial.files[loaded] = config.replaced()->text();
  auto command = test_command({.config = loaded}, facts->running->binary);
  command.argv.insert(command.argv.end(), {"--test_reload", trial.config.string()});
  const auto outcome = executor.run_with_files(command, trial.files);
  if (!outcome || (!outcome->ok() && outcome->status != kNeedsRestartStatus)) return std::nullopt;
  return outcome->ok();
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

  // Fetched only if needed, because it may take commands in a Pod.
  PendingEdit edit;
  bool has_times = false;
  const auto has_newer_file = [&] {
    if (!std::exchange(has_times, true)) {
      std::ranges::copy_if(config.files(), std::back_inserter(edit.files), [&](const auto& file) {
        return may_have_changed(server, config, file);
      });
    }
    return !edit.files.empty();
  };

  auto is_same = has_same_digest(server);
  if (server.varz.config_digest.value_or("").empty()) {
    is_same = is_same_as_last_seen(server, config, has_newer_file());
  } else if (!is_same) {
    is_same = has_same_computed_digest(server, has_newer_file);
  }
  if (is_same.value_or(false)) return std::nullopt;
  edit.is_certain = is_same.has_value();
  if (!has_newer_file() && edit.is_certain)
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
