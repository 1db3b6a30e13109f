// SPDX-License-Identifier: Apache-2.0
#include "cluster/server_status.h"

#include "cluster/diagnosis.h"
#include "cluster/snapshot_summary.h"

#include <chrono>

namespace cluster {

namespace {

// Only the leader of a group reports its replicas reliably.
Leadership leadership_of(const std::string& server, const nats::Jsz& jsz) {
  Leadership leadership{.of_meta_group = jsz.meta_cluster && jsz.meta_cluster->leader == server};
  const auto add = [&](const std::optional<nats::RaftGroup>& group) {
    if (!group || group->leader != server) return;
    ++leadership.groups;
    for (const auto& replica : group->replicas)
      leadership.lag += static_cast<std::int64_t>(replica.lag);
  };
  for (const auto& account : jsz.account_details) {
    for (const auto& stream : account.stream_detail) {
      add(stream.cluster);
      for (const auto& consumer : stream.consumer_detail)
        add(consumer.cluster);
    }
  }
  return leadership;
}

}  // namespace

ServerStatuses server_statuses(const Snapshot& snapshot) {
  ServerStatuses statuses;
  for (const auto& [node, sample] : snapshot.nodes) {
    auto& status = statuses[node];
    status.health = diagnose(snapshot, node).health;
    if (!sample.varz) {
      status.error = sample.error;
      continue;
    }

    status.version = sample.varz->version;
    status.clients = client_count(sample);
    status.in_msgs = sample.varz->in_msgs.value_or(0);
    status.out_msgs = sample.varz->out_msgs.value_or(0);
    status.uptime =
        std::chrono::duration_cast<base::milliseconds>(sample.varz->now - sample.varz->start);
    if (sample.jetstream)
      status.leadership = leadership_of(sample.varz->server_name, sample.jetstream->jsz);
    if (sample.routez) status.routes = std::ssize(sample.routez->peers);
  }
  return statuses;
}

}  // namespace cluster
