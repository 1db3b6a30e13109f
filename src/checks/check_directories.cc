// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/running_node.h"
#include "platform/platform.h"

#include <string>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kStoreMissing(
    {.id = "store-missing",
     .severity = findings::Severity::error,
     .why = "The server would start without its streams.",
     .explanation = "The running server has streams, but natsctl cannot find them at the path the "
                    "server reports. The server may have private mounts, or the directory may have "
                    "been moved or hidden by a mount."});

bool has_file_streams(const cluster::Sample& sample) {
  if (!sample.jetstream) return false;
  for (const auto& account : sample.jetstream->jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      if (stream.config.storage == "file") return true;
    }
  }
  return false;
}

// Returns true only if the directory is known to be missing on the host. `pattern` is a shell glob
// that is appended to `directory`.
bool is_directory_missing(platform::Executor& executor,
                          const plan::fs::path& directory,
                          const std::string& pattern = {}) {
  const auto script =
      R"sh(at=$1; until [ -e "$at" ]; do at=$(dirname "$at"); done; [ -r "$at" ] || exit; )sh"
      R"sh(case $at in /proc/*/root*) ;; /proc*) exit ;; esac; )sh"
      R"sh(for at in "$1")sh" +
      pattern + R"sh(; do [ -d "$at" ] && exit; done; echo missing)sh";
  const auto result = executor.run({{"sh", "-c", script, "sh", directory.string()}});
  return result && base::trim(result->output) == "missing";
}

findings::Findings find_missing_directories(const RunningNode& running) {
  const auto& node = running.node;
  const auto traits = platform::traits_of(node.executor);
  if (!running.host.running || traits.uses_images) return {};
  // A systemd unit may create directories when it starts, so check it only before a reload. It may
  // also have private mounts.
  if (traits.is_supervised && running.input.phase != CheckPhase::before_reload) return {};

  const plan::fs::path root =
      traits.is_supervised ? fmt::format("/proc/{}/root", running.host.running->id.pid) : "/";
  findings::Findings found;
  for (const auto& file : running.config.output_files()) {
    if (!is_directory_missing(
            running.executor,
            root / config::absolute_path(node, file).parent_path().relative_path()))
      continue;
    found.push_back(
        kConfigRejected.at(node.name,
                           fmt::format("The parent directory of {} does not exist.", file),
                           "Create the directory and make it writable by the server's user."));
  }

  if (traits.is_supervised || !has_file_streams(running.sample)) return found;
  const auto& reported = running.sample.jetstream->jsz.config.store_dir;
  if (reported.empty()) return found;
  const auto store = config::absolute_path(node, reported);
  if (is_directory_missing(running.executor, store, "/*/streams")) {
    found.push_back(
        kStoreMissing.at(node.name,
                         fmt::format("The server's streams are not in {}.", store.string()),
                         "Before the server restarts, back up its streams with `natsctl "
                         "backup`. Then make its store available at that path."));
  }
  return found;
}

}  // namespace

findings::Findings check_directories(const Input& input) {
  return check_running_nodes(input, find_missing_directories);
}

}  // namespace checks
