// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/kubernetes/pod.h"

#include <string>
#include <vector>

// A temporary Pod that runs a release's binary to determine its version or to validate a config.
namespace platform {

// Prefix that marks an image in place of a binary: "image:nats:2.10.27".
constexpr const char* kImagePrefix = "image:";

// label of every trial Pod; its value is the Pod that the trial is for
constexpr const char* kTrialLabel = "natsctl/trial";
constexpr const char* kTrialContainer = "trial";

struct Trial {
  std::string target_pod;  // the Pod whose release is tried
  std::string container;   // name of the container in the template
  std::string image;
  std::vector<std::string> args;
  std::string node_name = {};   // the Kubernetes node to run on; empty: selected by the scheduler
  std::string target_uid = {};  // empty if that Pod does not exist
  // A quota demands the kinds of resources that a member has. But the Kubernetes node of a large server
  // may have no room for a second one, so a trial asks for less, unless a LimitRange forbids that.
  enum class Size { small, member };
  Size size = Size::small;
};

// Builds a Pod like those of the StatefulSet (pod_template_parts.h). It is not restarted,
// terminates by itself, and has none of the template's labels, so that no Service selects it.
base::Json trial_pod(const StatefulSet& set, const Trial& trial);

// Returns the arguments with which a trial prints the version. They include those of the template, so
// that the release also rejects a flag that it does not know.
std::vector<std::string> version_arguments(const StatefulSet& set, const std::string& container);

}  // namespace platform
