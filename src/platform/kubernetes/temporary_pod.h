// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

// The Kubernetes objects of a temporary node: a Secret with its config and natsctl's annotations, a
// Service that provides its host name, and its Pod. Pure.
//
// The objects do not have the labels of the StatefulSet's Pods, so that selectors, for example that
// of a PodDisruptionBudget, do not count the temporary node as a member. All have the same name,
// and are owned by the StatefulSet, so that they are deleted with it.
namespace platform {

struct TemporaryPod {
  std::string name;       // of all three objects: "natsctl-c"
  std::string container;  // name of the container in the template and in the Pod
  std::string image = {};
  std::vector<std::string> args = {};
  std::filesystem::path dir = {};       // its directory in the Pod
  std::vector<std::string> files = {};  // files from the Secret in that directory
  std::string secret_uid = {};
  std::chrono::seconds lifetime{};
  // No Kubernetes node may have room for a further large server. So the Pod has the limits of a member,
  // but requests little, unless a LimitRange forbids that.
  bool requests_little = true;
};

base::Json secret_of(const StatefulSet& set, const TemporaryPod& temporary);
base::Json service_of(const StatefulSet& set, const TemporaryPod& temporary);

// Builds a Pod like those of the StatefulSet (pod_template_parts.h). Its server is not restarted
// after it has exited. At the end of its lifetime, the kubelet stops it through lame duck mode.
base::Json pod_of(const StatefulSet& set, const TemporaryPod& temporary);

}  // namespace platform
