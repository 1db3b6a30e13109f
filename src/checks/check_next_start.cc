// SPDX-License-Identifier: Apache-2.0
#include "base/contains.h"
#include "base/text.h"
#include "checks/config_checks.h"
#include "checks/resource_limits.h"
#include "checks/running_node.h"
#include "cluster/snapshot_summary.h"
#include "platform/platform.h"

#include <algorithm>
#include <string>

#include <fmt/core.h>

namespace checks {

namespace {

const findings::Kind kDirectoryMissing(
    {.id = "directory-missing",
     .severity = findings::Severity::error,
     .why = "The server would not start again.",
     .explanation = "nats-server does not create the directories of its log file and its PID "
                    "file, and `nats-server -t` does not check them."});

const findings::Kind kStoreMissing(
    {.id = "store-missing",
     .severity = findings::Severity::error,
     .why = "The server would start without its streams.",
     .explanation = "The running server has streams, but natsctl does not find them at the path "
                    "that it reports. The server may have mounts of its own, or the directory was "
                    "moved or covered by a mount."});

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

findings::Findings find_missing_directories(const RunningNode& running) {
  const auto& node = running.node;
  if (!running.host.running || platform::traits_of(node.executor).is_supervised) return {};
  findings::Findings found;
  for (const auto& file : running.config.output_files()) {
    if (!lacks_directory(running.executor, config::absolute_path(node, file).parent_path()))
      continue;
    found.push_back(kDirectoryMissing.at(node.name,
                                         fmt::format("The directory of {} does not exist.", file),
                                         "Create it for the server's user."));
  }
  const auto reported = running.varz.jetstream["config"]["store_dir"].text();
  if (reported.empty() || !has_file_streams(running.sample)) return found;
  const auto store = config::absolute_path(node, reported);
  if (lacks_directory(running.executor, store, "/*/streams")) {
    found.push_back(kStoreMissing.at(node.name,
                                     fmt::format("Its streams are not in {}.", store.string()),
                                     "Make the server's store available at that path."));
  }
  return found;
}

// Returns the disk space that staging takes: the previous and the new binary.
std::uint64_t bytes_to_stage(const RunningNode& running) {
  const auto& release = running.input.plan.release_of(running.node);
  std::error_code failure;
  const auto size = plan::fs::file_size(release.binary, failure);
  return failure || base::contains(running.host.releases, release.version) ? 0 : 2 * size;
}

}  // namespace

findings::Findings check_directories(const Input& input) {
  return check_running_nodes(input, find_missing_directories);
}

findings::Findings check_resources(const Input& input) {
  const bool has_clients = std::ranges::any_of(
      input.now.nodes, [](const auto& node) { return cluster::client_count(node.second) > 0; });
  const auto release = nats::Version::parse(input.plan.release.version);
  return check_running_nodes(input, [&](const RunningNode& running) {
    // Without streams and clients, it needs no more resources than it has.
    if (!running.host.running || (!cluster::has_jetstream(running.sample) && !has_clients))
      return findings::Findings();
    const auto resources = running.executor.resources(
        running.host.running->id, running.config.jetstream().store_dir, running.node.executor.dir);
    return check_resource_limits({.plan = input.plan,
                                  .node = running.node,
                                  .config = running.config,
                                  .now = input.now,
                                  .sample = running.sample,
                                  .resources = resources ? *resources : platform::Resources(),
                                  .release_bytes = bytes_to_stage(running),
                                  .release = release ? std::optional(*release) : std::nullopt});
  });
}

}  // namespace checks
