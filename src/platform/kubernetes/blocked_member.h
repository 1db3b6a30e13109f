// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <optional>
#include <string>

// The temporary Pod and trial Pods compete with the StatefulSet's own Pods for quota and node
// capacity. The members have priority (I36). A PriorityClass could not enforce that: it is
// cluster-scoped, and quotas do not preempt.
namespace platform {

// Returns whether any Pod of the StatefulSet is missing, or is waiting for capacity on a node.
base::Result<bool> has_blocked_member(Kubectl& kubectl, const StatefulSet& set);

// Watches one member, and deletes natsctl's Pods if the member needs their resources. Not thread-safe.
class BlockedMemberWatch {
 public:
  // Call this repeatedly. A `member` without a UID is missing. Once that has lasted a few seconds,
  // returns why Kubernetes refuses to create the Pod; otherwise an empty string. A failed request is
  // repeated by a later call.
  std::string update(Kubectl& kubectl, const StatefulSet& set, const Pod& member);

 private:
  std::optional<base::Time> next_check_;
  std::string rejection_;
};

}  // namespace platform
