// SPDX-License-Identifier: Apache-2.0
#include "cluster/server_status.h"

namespace cluster {

std::string state_of(const Sample* sample) {
  if (sample == nullptr) return "unknown";
  if (!sample->varz) return "unreachable";
  if (!sample->healthz) return "unknown";
  if (sample->healthz->ok()) return "healthy";
  return sample->healthz->error.find("ready for connections") != std::string::npos ? "not ready"
                                                                                   : "unhealthy";
}

ServerStatuses server_statuses(const Snapshot& snapshot) {
  ServerStatuses statuses;
  for (const auto& [node, sample] : snapshot.nodes) {
    auto& status = statuses[node];
    status.state = state_of(&sample);
    if (!sample.varz) {
      status.error = sample.error;
      continue;
    }
    status.version = sample.varz->version;
    status.clients = sample.varz->connections.value_or(0);
    status.in_msgs = sample.varz->in_msgs.value_or(0);
    status.out_msgs = sample.varz->out_msgs.value_or(0);
    if (sample.routez) status.routes = std::ssize(sample.routez->peers);
  }
  return statuses;
}

}  // namespace cluster
