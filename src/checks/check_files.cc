// SPDX-License-Identifier: Apache-2.0
#include "checks/check_files.h"

#include "base/text.h"
#include "config/server_config.h"
#include "platform/platform.h"

#include <fmt/core.h>

namespace checks {

namespace {

std::string text_at(const nats::ConfigValue& block, const char* key) {
  const auto* value = block.find(key);
  return value ? value->as_text() : "";
}

bool has_file_streams(const cluster::Sample& sample) {
  if (!sample.jetstream) return false;
  for (const auto& account : sample.jetstream->jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      if (stream.config.storage == "file") return true;
    }
  }
  return false;
}

// Returns whether the host certainly has no such directory. `pattern` follows it, and is expanded.
bool lacks_directory(platform::Executor& executor,
                     const plan::fs::path& directory,
                     const std::string& pattern = {}) {
  const auto script =
      R"sh(at=$1; until [ -e "$at" ]; do at=$(dirname "$at"); done; [ -r "$at" ] || exit; )sh"
      R"sh(for at in "$1")sh" +
      pattern + R"sh(; do [ -d "$at" ] && exit; done; echo missing)sh";
  const auto result = executor.run({{"sh", "-c", script, "sh", directory.string()}});
  return result && base::trim(result->output) == "missing";
}

}  // namespace

std::vector<Finding> check_directories(const plan::Node& node,
                                       platform::Executor& executor,
                                       const cluster::Sample& sample,
                                       const nats::ConfigValue& config) {
  std::vector<Finding> findings;
  // Engines, units and start commands may mount or create directories.
  if (platform::traits_of(node.executor).is_supervised) return {};
  for (const auto* key : {"log_file", "logfile", "pid_file", "pidfile"}) {
    const auto file = text_at(config, key);
    if (file.empty()) continue;
    const auto directory = config::absolute_path(node, file).parent_path();
    if (!lacks_directory(executor, directory)) continue;
    findings.push_back({node.name,
                        fmt::format("the next start will fail: the directory of its {}, {}, does "
                                    "not exist",
                                    key,
                                    directory.string()),
                        "create it for the server's user"});
  }
  if (!has_file_streams(sample)) return findings;
  const auto reported = sample.varz->jetstream["config"]["store_dir"].text();
  if (reported.empty()) return findings;
  const auto store = config::absolute_path(node, reported);
  if (lacks_directory(executor, store, "/*/streams")) {
    findings.push_back(
        {node.name,
         "the next start will not find its streams in " + store.string() +
             ": the server has its own mounts, or the directory was moved or covered by a mount",
         "make the server's store available at that path"});
  }
  return findings;
}

}  // namespace checks
