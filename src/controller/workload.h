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

// A StatefulSet with the controller's label, as it is now.
struct Workload {
  platform::StatefulSet set = {};
  std::vector<platform::Pod> pods = {};  // by ordinal; one that does not exist has only a name
  platform::ControllerStatus status = {};
  std::optional<run::RunRecord> record = {};  // of an unfinished run
  std::string other_user = {};  // who has that run or the lease, unless it is the controller

  // Says why the controller leaves it alone; empty: it does not.
  std::string why_not_served() const;

  std::vector<std::string> outdated_pods() const;
};

// `user` is the one under which the controller's own runs are recorded. Pure.
Workload read_workload(const base::Json& object,
                       const base::Json& pods,
                       const std::string& user,
                       base::WallTime now);

base::Result<std::vector<Workload>> list_workloads(platform::Kubectl& kubectl);

// Returns whether the Pod's node is cordoned, or tainted by an autoscaler that is about to remove it.
base::Result<bool> is_on_draining_node(platform::Kubectl& kubectl, const platform::Pod& pod);

}  // namespace controller
