// SPDX-License-Identifier: Apache-2.0
#include "cluster/orphaned_consumers.h"

#include "cluster/raft_groups.h"

#include <algorithm>

namespace cluster {

namespace {

std::set<std::string> find_missing_consumers(const std::optional<nats::Healthz>& health) {
  std::set<std::string> paths;
  if (!health || !health->errors) return paths;
  for (const auto& error : health->errors->items()) {
    if (error["error"].text().ends_with("consumer not found"))
      paths.insert(error["account"].text() + "/" + error["stream"].text() + "/" +
                   error["consumer"].text());
  }
  return paths;
}

}  // namespace

std::set<std::string> find_orphaned_consumers(const Snapshot& now,
                                              const Sample& server,
                                              base::nanoseconds duration) {
  auto paths = find_missing_consumers(server.healthz);
  const auto is_unlisted = [](const auto& node) {
    return has_jetstream(node.second) && !node.second.jetstream;
  };
  if (paths.empty() || !server.jetstream || std::ranges::any_of(now.nodes, is_unlisted)) return {};

  auto samples = server.jetstream_earlier;
  if (server.jetstream_before) samples.insert(samples.begin(), server.jetstream_before);
  samples.insert(samples.begin(), server.jetstream);
  const auto old = std::ranges::find_if(samples, [&](const auto& sample) {
    return server.jetstream->taken - sample->taken >= duration;
  });
  if (old == samples.end()) return {};
  const auto earlier = find_missing_consumers((*old)->healthz);
  std::erase_if(paths, [&](const auto& path) { return !earlier.contains(path); });

  const auto groups = shared_raft_groups(now);
  for (const auto& [key, group] : *groups) {
    if (!group.consumer.empty()) paths.erase(group.path());
  }
  return paths;
}

}  // namespace cluster
