// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/kubernetes/pod.h"

#include <set>
#include <string>

namespace platform {

// Returns whether the Pod is waiting for something that Kubernetes keeps retrying, such as a node, an
// image, a volume or a Secret. That is no evidence against its template, unlike a container that exits.
bool is_pending(const Pod& pod);

// Decides how long to wait for the server in a new Pod to start. Time counts from the last progress,
// which is a state that the Pod has not been in before. The limit is zero if the server has exited,
// 30 seconds for image pull errors (the kubelet retries), and one minute if the Pod is
// unschedulable. Otherwise it is five minutes, since a different Kubernetes node may have to attach
// the volume and pull the image.
class PodStartTimeout {
 public:
  // Records the Pod's state, and returns whether to stop waiting. Pass an empty Pod if none exists.
  bool has_expired(const Pod& pod);
  std::string limit() const;  // for the last recorded state, formatted as in "5m"

 private:
  std::set<std::string> seen_states_;
  base::Time last_progress_;
  base::nanoseconds limit_{};
};

}  // namespace platform
