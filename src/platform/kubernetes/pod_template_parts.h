// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>

// The parts of a StatefulSet's Pod template that natsctl copies when it creates a Pod to test an
// image or run a temporary server: config, secrets, environment variables, image pull secrets,
// resources, and security and scheduling settings. The service account token and persistent volume
// claims are never copied.
namespace platform {

struct PodTemplateParts {
  base::Json container;  // the container spec, without its name, image and arguments
  base::Json spec;       // the Pod spec, without its containers
};

PodTemplateParts copy_pod_template(const StatefulSet& set, const std::string& container);

}  // namespace platform
