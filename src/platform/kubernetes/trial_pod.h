// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// A trial Pod is a short-lived Pod that runs a release's binary to determine its version or
// validate a config.
namespace platform {

// Prefix that marks an image in place of a binary: "image:nats:2.10.27".
constexpr const char* kImagePrefix = "image:";

// The label on every trial Pod. Its value is the name of the target Pod.
constexpr const char* kTrialLabel = "natsctl/trial";
constexpr const char* kTrialContainer = "trial";

struct Trial {
  std::string target_pod;  // the server Pod that the trial is run for
  std::string container;   // name of the container in the template
  std::string image;
  std::vector<std::string> args;
  std::string node_name = {};   // Kubernetes node to run on; if empty, the scheduler decides
  std::string target_uid = {};  // empty if the target Pod does not exist
  // The trial Pod's resource size. A quota may require the same resource types as a server Pod, but
  // the Kubernetes node may not fit a second large server. Trials therefore request less, unless a
  // LimitRange forbids it.
  enum class Size { small, member };
  Size size = Size::small;
};

// Builds a trial Pod from the StatefulSet's template (pod_template_parts.h). The Pod runs once and
// exits. It has none of the template's labels, so no Service selects it.
base::Json trial_pod(const StatefulSet& set, const Trial& trial);

// Returns the arguments that make a trial print the server version. They include the template's
// arguments, so the trial also fails if the new version does not support one of the flags.
std::vector<std::string> version_arguments(const StatefulSet& set, const std::string& container);

}  // namespace platform
