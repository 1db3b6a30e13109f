// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// A trial Pod is a short-lived Pod that runs a release's binary to determine its version or
// validate a config.
namespace platform {

// Prefix that indicates that a program path refers to a container image rather than a binary, as in
// "image:nats:2.10.27".
constexpr const char* kImagePrefix = "image:";

// The label that identifies trial Pods, the short-lived Pods that test an image. Its value is the
// name of the server Pod for which the image is tested.
constexpr const char* kTrialLabel = "natsctl/trial";
constexpr const char* kTrialContainer = "trial";

struct Trial {
  std::string target_pod;  // the server Pod that the trial is run for
  std::string container;   // name of the container in the template
  std::string image;
  std::vector<std::string> args;
  std::string node_name = {};   // Kubernetes node to run on; if empty, the scheduler decides
  std::string target_uid = {};  // empty if the target Pod does not exist
  // The amount of resources that the trial Pod requests. `small` requests the same resource types
  // as a server Pod, as a quota may require, but in amounts that fit on a busy Kubernetes node.
  // `member` requests as much as a server Pod, and is used if `small` is forbidden or too little.
  enum class Size { small, member };
  Size size = Size::small;
};

// Builds a trial Pod from the StatefulSet's template (pod_template_parts.h). The Pod runs once and
// exits. It has none of the template's labels, so no Service selects it.
base::Json trial_pod(const StatefulSet& set, const Trial& trial);

// Returns the arguments that make nats-server print its version in a test Pod. They include the
// flags from the StatefulSet's Pod template, so the test fails if the new version does not support
// one of them.
std::vector<std::string> version_arguments(const StatefulSet& set, const std::string& container);

}  // namespace platform
