// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>

// The parts of a StatefulSet's template that natsctl's own Pods copy: config, secrets, variables,
// pull secrets, resources, isolation and placement. Excludes persistent volume claims, which only the
// servers may use, and the service account token. Pure.
namespace platform {

struct PodTemplateParts {
  base::Json container;  // without name, image and arguments
  base::Json spec;       // without containers
};

PodTemplateParts copy_pod_template(const StatefulSet& set, const std::string& container);

}  // namespace platform
