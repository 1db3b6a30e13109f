// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "platform/kubernetes/pod.h"

#include <optional>
#include <string>
#include <vector>

// Holds every Pod of a half-upgraded StatefulSet on its version while no run changes it (I46). No I/O.
//
// With OnDelete, Kubernetes creates every Pod from the template, so an eviction upgrades or downgrades
// a server. A RollingUpdate with a partition has two templates: the Pods below the partition are created
// from status.currentRevision, and the others from the template. It replaces nothing as long as those
// others match the template.
//
//   nats-0  old   held      partition: 2
//   nats-1  old   held
//   nats-2  new
//
// A StatefulSet whose owner has chosen OnDelete is never held. The owner's next apply would fail on the
// partition, and Kubernetes does not advance currentRevision under that strategy.
//
// Source: kubernetes pkg/controller/statefulset/stateful_set_utils.go, newVersionedStatefulSetPod and
// completeRollingUpdate
namespace platform {

// Returns the number of Pods that natsctl is holding, which are those with the lowest ordinals.
int count_held_pods(const StatefulSet& set);

bool is_held(const StatefulSet& set, const std::string& pod);

// Returns whether the StatefulSet has the strategy OnDelete, and natsctl has not set it.
bool has_own_on_delete(const StatefulSet& set);

// Returns whether a run has selected the template's image for the Pod.
bool is_activated(const StatefulSet& set, const std::string& pod);

// Returns `set` with the image and the revision that the next Pod of this name would get. `found` is the
// current one.
StatefulSet with_next_template(StatefulSet set,
                               const std::string& pod,
                               const std::optional<Pod>& found);

// Returns the partition with which every Pod returns as it is, and no Pod is replaced. A Pod that is
// being replaced gets the image that was selected for it. Returns nullopt if there is no such partition,
// and 0 if all Pods match the template.
std::optional<int> find_partition(const StatefulSet& set, const std::vector<Pod>& pods);

// Returns the image of the last Pod if the template has returned to that of the first Pod, as it does when
// a failed server is reverted. With that image in the template, a partition may exist. Otherwise empty.
std::string find_image_ahead(const StatefulSet& set, const std::vector<Pod>& pods);

// These functions return the value of spec.updateStrategy in a patch. `former` is the owner's strategy.
base::Json strategy_that_holds(const base::Json& former, int partition);
base::Json strategy_that_restores(base::Json former);

}  // namespace platform
