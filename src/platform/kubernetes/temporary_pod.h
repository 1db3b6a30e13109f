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

constexpr const char* kTemporaryLabel = "natsctl/temporary";

struct TemporaryPod {
  std::string name;       // name of the Pod, Service and Secret, such as "natsctl-c"
  std::string container;  // name of the container in the template and in the Pod
  std::string image = {};
  std::vector<std::string> args = {};
  std::filesystem::path dir = {};       // the node's directory inside the Pod
  std::vector<std::string> files = {};  // files mounted from the Secret into `dir`
  std::string secret_uid = {};
  std::chrono::seconds lifetime{};
  // If true, the Pod has the same resource limits as the servers but minimal resource requests, so
  // that it can be scheduled even if no Kubernetes node has room for another full-size server. Set
  // to false if a LimitRange forbids such small requests.
  bool uses_minimal_requests = true;
  // If true, the limits are small as well, so that the Pod fits into what the members leave of a quota.
  bool uses_minimal_limits = false;
};

base::Json secret_of(const StatefulSet& set, const TemporaryPod& temporary);
base::Json service_of(const StatefulSet& set, const TemporaryPod& temporary);

// Builds the temporary node's Pod from the StatefulSet's template (pod_template_parts.h). The
// server is not restarted if it exits. When the Pod's lifetime expires, the kubelet stops it using
// lame duck mode.
base::Json pod_of(const StatefulSet& set, const TemporaryPod& temporary);

}  // namespace platform
