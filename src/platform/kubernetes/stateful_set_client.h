// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace platform {

// How often a change of a Pod is retried. The kubelet updates a terminating Pod several times a second.
constexpr int kMaxPodUpdateAttempts = 20;

// Reads and changes the Pod of one node and its StatefulSet. Every change is idempotent, and is
// retried after a concurrent one. `kubectl` must outlive this object.
class StatefulSetClient {
 public:
  StatefulSetClient(Kubectl& kubectl, const plan::Node& node);

  base::Result<StatefulSet> set();
  base::Result<std::optional<Pod>> pod();
  base::Result<std::vector<Pod>> find_pods(const StatefulSet& set);

  // Change and remove natsctl's annotation about the Pod.
  base::Result<void> write_record(const std::function<void(PodRecord& record)>& change);
  base::Result<void> remove_record();

  // Sets the image of future Pods and the update strategy OnDelete, and records the former strategy.
  base::Result<void> update_template_image(const std::string& image);
  // Restores the former strategy, but only if there are no Pods left that it would update.
  base::Result<void> restore_update_strategy();

  // Adds or removes natsctl's finalizer, and preserves all others.
  base::Result<void> hold(const Pod& pod, bool on);

 private:
  // Applies the patch that `change` returns for the current StatefulSet, unless it is null.
  base::Result<void> change_set(
      const std::function<base::Result<base::Json>(const StatefulSet& set)>& change);

  Kubectl& kubectl_;
  std::string node_;
  std::string pod_;
  std::string container_;
};

}  // namespace platform
