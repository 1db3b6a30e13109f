// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/deployment.h"
#include "platform/kubernetes/pod.h"

#include <string>

// The tool that deploys a StatefulSet, inferred from its labels, annotations and field managers.
namespace platform {

struct Owner {
  enum class Tool { unknown, helm, argo_cd, flux };

  Tool tool = Tool::unknown;
  std::string name = {};  // "Helm release nats", "Flux Kustomization apps"; empty if unknown

  // Returns whether the tool reapplies its manifests automatically.
  bool reconciles() const { return tool == Tool::argo_cd || tool == Tool::flux; }
};

Owner owner_of(const StatefulSet& set);

// Returns instructions for updating the deployment tool (such as Helm or Argo CD) from
// `former_image` to the image that the StatefulSet now uses. `helm_release` is the result of
// read_helm_release().
std::string image_update_instructions(const StatefulSet& set,
                                      const std::string& former_image,
                                      const plan::ExecutorSpec& spec,
                                      const base::Json& helm_release);

// Describes how to remove `pod` by scaling down the StatefulSet, which also removes all Pods with
// higher ordinals.
Removal removal_of(const StatefulSet& set, const std::string& pod);

}  // namespace platform
