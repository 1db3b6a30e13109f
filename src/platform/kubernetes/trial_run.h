// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/trial_pod.h"

#include <map>
#include <string>
#include <vector>

namespace platform {

// Runs trial Pods, and remembers those that have succeeded. Each takes seconds, so it is repeated only
// if the template, or one of its ConfigMaps and Secrets, may have changed. Not thread-safe.
class TrialRunner {
 public:
  explicit TrialRunner(Kubectl& kubectl) : kubectl_(kubectl) {}

  // Creates the Pods, waits until they have terminated, and deletes them. They run together, or one at
  // a time if a quota demands it. Returns the result of the first. There, `errors` is the ID of the image
  // as the kubelet reports it. The other trials save the time of later calls. Returns ErrorCode::refused
  // if Kubernetes does not let the Pod run to its end.
  base::Result<base::CommandResult> run(const StatefulSet& set, const std::vector<Trial>& trials);

 private:
  Kubectl& kubectl_;
  std::map<std::string, base::CommandResult> passed_;  // by all that they depend on
};

// Returns the line that says why a trial failed. A usage text or a stack trace may follow it.
std::string first_line_of(const base::CommandResult& result);

}  // namespace platform
