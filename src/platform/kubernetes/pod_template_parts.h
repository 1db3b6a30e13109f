// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>

// The parts of a StatefulSet's template that are copied to trial and temporary Pods: config,
// secrets, variables, pull secrets, resources, isolation and placement. Excludes the service
// account token and the persistent volume claims, which are reserved for the servers.
namespace platform {

struct PodTemplateParts {
  base::Json container;  // without name, image and arguments
  base::Json spec;       // without containers
};

PodTemplateParts copy_pod_template(const StatefulSet& set, const std::string& container);

}  // namespace platform
