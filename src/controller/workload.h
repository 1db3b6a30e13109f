// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/history.h"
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
  std::vector<platform::Pod> pods = {};       // by ordinal; a missing Pod has only its name set
  std::vector<std::string> leaving = {};      // Pods that are terminating after a scale-down
  platform::ControllerStatus published = {};  // as stored in Kubernetes
  platform::ControllerStatus status = {};  // a pass changes this and `history`, and publishes both
  History history = {};
  std::optional<run::RunRecord> record = {};  // set if a run is unfinished
  std::string other_user = {};  // owner of the unfinished run or lease, if not the controller
  std::string versions = {};    // resource versions of `sources`

  // Only examine_sources() sets these.
  std::vector<platform::ServerSource> sources = {};
  Inputs inputs = {};
  Certificates certificates = {};
  std::string files = {};      // resource versions of the mounted sources
  bool has_new_files = false;  // a server may not have loaded `files`
  bool is_reloadable = false;  // all outdated Pods differ from the template only in their config

  // Identifies what the operator has asked for: the template, the accepted risks and the sources.
  std::string desired() const;

  // Identifies what a new Pod would run: the template and the inputs.
  std::string revision() const;

  // Returns whether a server has yet to get the template, its variables or its files.
  bool has_pending_change() const { return has_new_files || !outdated_pods().empty(); }

  // Returns the refusal or failure of desired(), or nullptr.
  const History::Stop* stop() const;

  // Returns whether the published status refers to desired() and to the StatefulSet's current generation.
  bool is_status_fresh() const;

  // Returns why the controller is not managing this StatefulSet, or an empty string if the
  // StatefulSet is managed.
  std::string unmanaged_reason() const;

  std::vector<std::string> outdated_pods() const;

  // Returns whether the official chart's sidecar applies every config change, without any checks.
  bool has_reloader() const;
};

// Returns whether the server has crashed again and again, even if it is running for the moment.
bool is_crash_looping(const platform::Pod& pod, base::WallTime now);

// Builds a Workload from a StatefulSet object and a Pod list. `user` is the name under which the
// controller's own runs are recorded. Takes `versions` from the status. No I/O.
Workload read_workload(const base::Json& object,
                       const base::Json& pods,
                       const std::string& user,
                       base::WallTime now);

// Returns the labeled StatefulSets. If `released` is given, it receives the others that still have
// a controller status, without their Pods.
base::Result<std::vector<Workload>> list_workloads(platform::Kubectl& kubectl,
                                                   std::vector<Workload>* released = nullptr);

// Reads the template's ConfigMaps and Secrets, and records in the history what each server has loaded.
base::Result<void> examine_sources(platform::Kubectl& kubectl, Workload& workload);

// Returns whether the Pod's node is cordoned, or tainted by an autoscaler that is about to remove it.
base::Result<bool> is_on_draining_node(platform::Kubectl& kubectl, const platform::Pod& pod);

}  // namespace controller
