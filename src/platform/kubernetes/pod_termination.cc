// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_termination.h"

#include "net/reachability.h"
#include "platform/kubernetes/stateful_set_client.h"

#include <algorithm>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Json;

// The kubelet needs up to this long to remove a Pod whose containers have all stopped.
constexpr auto kRemovalTime = std::chrono::seconds(4);
constexpr auto kProbeInterval = std::chrono::seconds(1);

// Returns the containers that run as long as the Pod does, including the server's.
Json::Array long_running_containers(const Pod& pod) {
  auto containers = pod.object["spec"]["containers"].items();
  for (const auto& container : pod.object["spec"]["initContainers"].items()) {
    if (container["restartPolicy"].text() == "Always") containers.push_back(container);
  }
  return containers;
}

// The old Pod keeps its host ports until the kubelet has removed it, so the next Pod could be ready
// without being reachable.
bool uses_host_ports(const Pod& pod) {
  return std::ranges::any_of(long_running_containers(pod), [&](const Json& container) {
    return !pod.object["spec"]["hostNetwork"].boolean() &&
           std::ranges::any_of(container["ports"].items(),
                               [](const Json& port) { return port["hostPort"].integer() != 0; });
  });
}

}  // namespace

std::chrono::seconds deletion_grace_period(const Pod& pod) {
  return std::chrono::seconds(pod.object["metadata"]["deletionGracePeriodSeconds"].integer());
}

bool PodTermination::has_server_exited(const Pod& pod) {
  if (!pod.terminating || long_running_containers(pod).size() < 2) return false;
  const auto& clock = base::current_clock();
  if (pod.uid != uid_) {
    uid_ = pod.uid;
    first_seen_ = clock.now();
    next_probe_ = first_seen_ + kRemovalTime;
    exited_since_.reset();
  }
  if (clock.now() < next_probe_) return exited_since_.has_value();

  // A server closes its monitoring port before it exits, so closed ports alone prove nothing.
  const bool has_exited = net::reachable_ports(node_).empty() &&
                          kubectl_.has_log_ended(pod.name, node_.executor.container);
  exited_since_ = has_exited ? std::optional(exited_since_.value_or(clock.now())) : std::nullopt;
  next_probe_ = clock.now() + kProbeInterval;
  return has_exited;
}

bool PodTermination::is_server_running(const Pod& pod) {
  return !has_server_exited(pod) && pod.running;
}

base::Result<void> PodTermination::force_if_overdue(const StatefulSet& set, const Pod& pod) {
  const bool is_extended = deletion_grace_period(pod) > pod.grace_period;
  if (!is_extended || uses_host_ports(pod) || !has_server_exited(pod)) return {};
  const auto due = std::max(first_seen_ + pod.grace_period, *exited_since_ + kRemovalTime);
  if (base::current_clock().now() < due) return {};

  TRY(kubectl_.remove(pod.object, std::chrono::seconds(0)));
  add_event(kubectl_,
            set,
            {.reason = "PodForceDeleted",
             .message = fmt::format("The server in Pod {} has exited, but a sidecar did not stop "
                                    "within the Pod's grace period of {}",
                                    pod.name,
                                    base::format_duration(pod.grace_period)),
             .is_warning = true});
  return {};
}

}  // namespace platform
