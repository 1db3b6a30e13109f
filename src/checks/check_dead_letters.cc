// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "checks/jetstream_checks.h"
#include "checks/stream_plan.h"
#include "cluster/dead_letters.h"
#include "rules/behavior.h"

#include <algorithm>

namespace checks {

namespace {

bool restart_deletes_dead_letters(const Input& input, const cluster::RaftGroupView& stream) {
  const bool is_queue = stream.replicas.front().stream->config.retention == "workqueue";
  const auto keeps_them = [&](const cluster::GroupReplica& replica) {
    const rules::Behavior keeps("keeps-dead-letters");
    const bool is_target_safe = keeps.is_in(input.plan.release.version);
    if (!replica.sample->jsz.meta_cluster) return is_queue || is_target_safe;
    const auto& varz = input.now.nodes.at(replica.node).varz;
    return is_queue && is_target_safe && varz && keeps.is_in(varz->version);
  };
  const auto restarts = [&](const auto& replica) { return is_restarted(input, replica.node); };
  return !std::ranges::all_of(stream.replicas, keeps_them) &&
         std::ranges::any_of(stream.replicas, restarts);
}

}  // namespace

findings::Findings check_dead_letters(const Input& input) {
  findings::Findings found;
  const auto groups = cluster::raft_groups(input.now);
  const auto previous = cluster::raft_groups(input.now, cluster::SampleSelection::previous);
  for (const auto& [key, stream] : groups) {
    if (!stream.consumer.empty()) continue;
    const auto count = cluster::count_dead_letters(stream, groups, previous);
    if (count == 0 || !restart_deletes_dead_letters(input, stream)) continue;
    found.push_back(cluster::kDeadLetters.at(
        stream.path(),
        "The stream holds at least " + base::count_of(count, "message") +
            " that reached max_deliver.",
        "If you need these messages, copy them first or set policy.jetstream.backup."));
  }
  return found;
}

}  // namespace checks
