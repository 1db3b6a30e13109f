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

  // Returns why the controller is not managing this StatefulSet, or an empty string if the
  // StatefulSet is managed.
  std::string unmanaged_reason() const;

  std::vector<std::string> outdated_pods() const;
};

// Builds a Workload from a StatefulSet object and a Pod list. `user` is the name under which the
// controller's own runs are recorded. No I/O.
Workload read_workload(const base::Json& object,
                       const base::Json& pods,
                       const std::string& user,
                       base::WallTime now);

base::Result<std::vector<Workload>> list_workloads(platform::Kubectl& kubectl);

// Returns whether the Pod's node is cordoned, or tainted by an autoscaler that is about to remove it.
base::Result<bool> is_on_draining_node(platform::Kubectl& kubectl, const platform::Pod& pod);

}  // namespace controller
