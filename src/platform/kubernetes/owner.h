// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/plan.h"
#include "platform/deployment.h"
#include "platform/kubernetes/pod.h"

#include <string>

// The tool that deploys a StatefulSet, as its labels, annotations and field managers show. Pure.
namespace platform {

struct Owner {
  enum class Tool { unknown, helm, argo_cd, flux };

  Tool tool = Tool::unknown;
  std::string name = {};  // "Helm release nats", "Flux Kustomization apps"; empty if unknown

  // Whether it applies its manifest again without being asked.
  bool reconciles() const { return tool == Tool::argo_cd || tool == Tool::flux; }
};

Owner owner_of(const StatefulSet& set);

// Says how the operator makes the image of the template the owner's, which still has `former_image`.
// `helm_release` is the result of read_helm_release().
std::string how_to_keep_image(const StatefulSet& set,
                              const std::string& former_image,
                              const plan::ExecutorSpec& spec,
                              const base::Json& helm_release);

// A StatefulSet loses its highest Pod when its owner lowers the count.
Removal removal_of(const StatefulSet& set, const std::string& pod);

}  // namespace platform
