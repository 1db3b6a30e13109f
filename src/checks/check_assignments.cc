// SPDX-License-Identifier: Apache-2.0
#include "checks/cluster_checks.h"
#include "checks/jetstream_checks.h"
#include "cluster/io/leaders.h"
#include "cluster/io/orphaned_streams.h"
#include "cluster/restart_risks.h"

#include <algorithm>

namespace checks {

namespace {

// Returns whether the snapshot has the streams of every server in the leader's meta group. Other
// checks report the servers that it does not have.
bool has_all_peers(const cluster::Snapshot& now, const nats::MetaCluster& meta) {
  return std::ranges::all_of(meta.replicas, [&](const nats::RaftPeer& peer) {
    const auto* sample = now.find(peer.name);
    return sample != nullptr && sample->jetstream && !sample->jetstream->jsz.disabled;
  });
}

std::vector<std::string> find_orphans(const Input& input,
                                      const cluster::Snapshot& now,
                                      const std::string& leader) {
  const auto* sample = now.find(leader);
  const auto* meta = sample != nullptr ? cluster::led_meta_group(*sample) : nullptr;
  if (meta == nullptr || !has_all_peers(now, *meta) ||
      cluster::would_reject_natsctl(input.plan, *sample))
    return {};
  return cluster::find_orphaned_streams(input.plan,
                                        *input.poller,
                                        now,
                                        cluster::domain_of(*sample),
                                        cluster::Orphans::streams_and_consumers)
      .names;
}

}  // namespace

findings::Findings check_assignments(const Input& input) {
  findings::Findings found;
  if (has_outage(input)) return found;
  for (const auto& [node, sample] : input.now.nodes) {
    const auto suspects = find_orphans(input, input.now, node);
    if (suspects.empty()) continue;
    // An application may have created them since the snapshot.
    for (const auto& path : find_orphans(input, input.poller->fetch(), node)) {
      if (!std::ranges::contains(suspects, path)) continue;
      found.push_back(cluster::kStreamUnhealthy.at(
          path,
          "The meta group has assigned it, but no server runs it, so natsctl cannot protect it.",
          "Check the server logs for the cause, or delete it."));
    }
  }
  return found;
}

}  // namespace checks
