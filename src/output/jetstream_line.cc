// SPDX-License-Identifier: Apache-2.0
#include "output/jetstream_line.h"

#include "base/first_few.h"
#include "base/text.h"
#include "cluster/diagnosis.h"
#include "cluster/raft_groups.h"

#include <fmt/format.h>

namespace output {

namespace {

constexpr std::size_t kMaxNames = 3;

// Describes the meta leader of each domain: "meta leader b (3 peers)". A leader that does not
// respond is known only from its followers. A standalone server has no meta group.
std::string describe_meta_leaders(const cluster::Snapshot& snapshot) {
  std::vector<std::string> found;
  std::string followed;
  bool is_reported = false;
  bool is_clustered = false;
  for (const auto& [node, sample] : snapshot.nodes) {
    if (!sample.jetstream || !sample.varz || sample.jetstream->jsz.disabled) continue;
    is_reported = true;
    is_clustered = is_clustered || cluster::is_clustered(sample);
    const auto& meta = sample.jetstream->jsz.meta_cluster;
    if (!meta || meta->leader.empty()) continue;
    followed = meta->leader;
    if (meta->leader == sample.varz->server_name)
      found.push_back(fmt::format("meta leader {} ({} peers)", node, meta->cluster_size));
  }
  if (!found.empty()) return base::join(found, ", ");
  if (!followed.empty()) return "meta leader " + followed + " (according to its peers)";
  if (!is_reported) return {};
  return is_clustered ? "the meta group has no leader" : "standalone";
}

}  // namespace

std::string jetstream_line(const cluster::Snapshot& snapshot) {
  const bool has_jetstream =
      std::any_of(snapshot.nodes.begin(), snapshot.nodes.end(), [](const auto& at) {
        return cluster::has_jetstream(at.second);
      });
  if (!has_jetstream) return {};
  const auto meta = describe_meta_leaders(snapshot);
  if (meta.empty()) return "JetStream: no server reports its state";

  std::size_t streams = 0;
  std::size_t consumers = 0;
  std::map<std::string, int> leader_counts;
  std::vector<std::string> leaderless;
  const auto groups = cluster::raft_groups(snapshot);
  for (const auto& [key, group] : groups) {
    ++(group.consumer.empty() ? streams : consumers);
    const auto* leader = group.leader();
    if (leader) ++leader_counts[leader->node];
    if (cluster::is_leaderless(group)) leaderless.push_back(group.name());
  }

  auto text = fmt::format("JetStream: {}; {}, {}",
                          meta,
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
