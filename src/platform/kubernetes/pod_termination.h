// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <optional>
#include <string>

// Keeps a sidecar that ignores SIGTERM from prolonging a server's outage.
//
// natsctl deletes a Pod with a grace period that is long enough for lame duck mode, and that period
// applies to all of its containers. The kubelet does not update the Pod's status until all of them
// have stopped, and does not honor a second deletion with a shorter grace period. A shorter first
// one is no option either, because nobody knows in advance how long the server will need.
// Source: kubernetes issue 83916; kubernetes.io/docs/tasks/run-application/force-delete-stateful-set-pod
namespace platform {

// Observes the termination of one node's Pods. `kubectl` and `node` must outlive this object.
class PodTermination {
 public:
  PodTermination(Kubectl& kubectl, const plan::Node& node) : kubectl_(kubectl), node_(node) {}

  // Returns whether the server of `pod` is running, even if the Pod's status is stale. An exit
  // counts only if the server's ports are closed and the kubelet confirms it. May take two seconds.
  bool is_server_running(const Pod& pod);

  // Force-deletes `pod` if its server has exited, and its sidecars have had all of the Pod's own
  // grace period. The StatefulSet then creates the next Pod, while the kubelet still waits for the
  // sidecars. Does nothing otherwise. Call this repeatedly.
  base::Result<void> force_if_overdue(const StatefulSet& set, const Pod& pod);

 private:
  bool has_server_exited(const Pod& pod);

  Kubectl& kubectl_;
  const plan::Node& node_;
  std::string uid_;  // the terminating Pod that the times below refer to
  base::Time first_seen_{};
  base::Time next_probe_{};
  std::optional<base::Time> exited_since_;  // every probe since then has confirmed the exit
};

// Returns the grace period with which the Pod was deleted, or zero if it is not terminating.
std::chrono::seconds deletion_grace_period(const Pod& pod);

}  // namespace platform
