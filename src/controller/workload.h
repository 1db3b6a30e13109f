// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/controller_status.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "run/run_record.h"

#include <optional>
#include <string>
#include <vector>

namespace controller {

// A snapshot of a StatefulSet that is labeled for management by the natsctl controller.
struct Workload {
  platform::StatefulSet set = {};
  std::vector<platform::Pod> pods = {};  // by ordinal; a missing Pod has only its name set
  platform::ControllerStatus status = {};
  std::optional<run::RunRecord> record = {};  // set if a run is unfinished
  std::string other_user = {};  // owner of the unfinished run or lease, if not the controller
  std::string files = {};       // version of the ConfigMaps and Secrets that the servers mount
  bool has_new_files = false;   // a server may not have loaded `files`
  bool is_reloadable = false;   // all outdated Pods differ from the template only in their config

  // Identifies what the operator has asked for: the template, the accepted risks and the files.
  std::string desired() const;

  // Returns whether `status` refers to desired() and to the StatefulSet's current generation.
  bool is_status_fresh() const;

  // Returns why the controller is not managing this StatefulSet, or an empty string if the
  // StatefulSet is managed.
  std::string unmanaged_reason() const;

  std::vector<std::string> outdated_pods() const;
};

// Builds a Workload from a StatefulSet object and a Pod list. `user` is the name under which the
// controller's own runs are recorded. Takes `files` from the status. No I/O.
Workload read_workload(const base::Json& object,
                       const base::Json& pods,
                       const std::string& user,
                       base::WallTime now);

// Returns the labeled StatefulSets. If `released` is given, it receives the others that still have
// a controller status, without their Pods.
base::Result<std::vector<Workload>> list_workloads(platform::Kubectl& kubectl,
                                                   std::vector<Workload>* released = nullptr);

// Sets `files`, `has_new_files` and `is_reloadable`.
base::Result<void> examine_files(platform::Kubectl& kubectl, Workload& workload);

// Returns whether the Pod's node is cordoned, or tainted by an autoscaler that is about to remove it.
base::Result<bool> is_on_draining_node(platform::Kubectl& kubectl, const platform::Pod& pod);

}  // namespace controller
