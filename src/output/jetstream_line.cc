// SPDX-License-Identifier: Apache-2.0
#include "output/jetstream_line.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/raft_groups.h"

#include <fmt/format.h>

namespace output {

namespace {

constexpr std::size_t kMaxNames = 3;

// Returns the self-reported meta leader of each domain: "meta leader b (3 peers)".
std::vector<std::string> meta_leaders(const cluster::Snapshot& snapshot) {
  std::vector<std::string> found;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!sample.jetstream || !sample.varz || !sample.jetstream->jsz.meta_cluster) continue;
    const auto& meta = *sample.jetstream->jsz.meta_cluster;
    if (meta.leader == sample.varz->server_name)
      found.push_back(fmt::format("meta leader {} ({} peers)", node, meta.cluster_size));
  }
  return found;
}

}  // namespace

std::string jetstream_line(const cluster::Snapshot& snapshot) {
  const bool has_jetstream =
      std::any_of(snapshot.nodes.begin(), snapshot.nodes.end(), [](const auto& at) {
        return cluster::has_jetstream(at.second);
      });
  if (!has_jetstream) return {};

  std::size_t streams = 0;
  std::size_t consumers = 0;
  std::map<std::string, int> leader_counts;
  std::vector<std::string> leaderless;
  const auto groups = cluster::raft_groups(snapshot);
  for (const auto& [key, group] : groups) {
    ++(group.consumer.empty() ? streams : consumers);
    const auto* leader = group.leader();
    if (leader) ++leader_counts[leader->node];
    if (!leader) leaderless.push_back(group.name());
  }

  const auto meta = meta_leaders(snapshot);
  auto text = fmt::format("JetStream: {}; {}, {}",
                          meta.empty() ? "the meta group has no leader" : base::join(meta, ", "),
                          base::count_of(streams, "stream"),
                          base::count_of(consumers, "consumer"));
  std::vector<std::string> counts;
  for (const auto& [node, count] : leader_counts)
    counts.push_back(fmt::format("{} {}", node, count));
  if (!counts.empty()) text += "; leaders: " + base::join(counts, ", ");
  if (!leaderless.empty()) text += "; without a leader: " + base::first_few(leaderless, kMaxNames);
  return text;
}

}  // namespace output
