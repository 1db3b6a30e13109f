// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

// Builds the Kubernetes objects for a temporary node: a Secret with its config and natsctl's
// annotations, a Service that provides its host name, and its Pod. No I/O.
//
// The objects omit the StatefulSet's Pod labels, so that selectors such as a PodDisruptionBudget's
// do not count the temporary node as a cluster member. All three share one name and are owned by
// the StatefulSet, so they are deleted with it.
namespace platform {

struct TemporaryPod {
  std::string name;       // shared by all three objects: "natsctl-c"
  std::string container;  // name of the container in the template and in the Pod
  std::string image = {};
  std::vector<std::string> args = {};
  std::filesystem::path dir = {};       // the node's directory inside the Pod
  std::vector<std::string> files = {};  // files mounted from the Secret into `dir`
  std::string secret_uid = {};
  std::chrono::seconds lifetime{};
  // If true, the Pod keeps the servers' resource limits but makes minimal requests, so that it can
  // be scheduled even if no Kubernetes node fits another large server. False if a LimitRange
  // forbids this.
  bool uses_minimal_requests = true;
};

base::Json secret_of(const StatefulSet& set, const TemporaryPod& temporary);
base::Json service_of(const StatefulSet& set, const TemporaryPod& temporary);

// Builds the temporary node's Pod from the StatefulSet's template (pod_template_parts.h). The
// server is not restarted if it exits. When the Pod's lifetime expires, the kubelet stops it using
// lame duck mode.
base::Json pod_of(const StatefulSet& set, const TemporaryPod& temporary);

}  // namespace platform
