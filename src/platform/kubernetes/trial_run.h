// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/trial_pod.h"

#include <map>
#include <string>
#include <vector>

namespace platform {

// Runs trial Pods, the short-lived Pods that test an image or config, and caches those that
// passed or were inconclusive. A trial takes several seconds, so it is rerun only if the template or
// one of its ConfigMaps or Secrets may have changed. Not thread-safe.
class TrialRunner {
 public:
  explicit TrialRunner(Kubectl& kubectl) : kubectl_(kubectl) {}

  // Creates the trial Pods, waits for them to terminate, and deletes them. They run concurrently,
  // or one at a time if a quota requires it. Returns the result of the first trial only; the others
  // are cached for later calls. Despite its name, the result's `errors` field holds the image ID
  // reported by the kubelet.
  //
  // A trial that cannot run on Trial::node_name is left to the scheduler. Returns ErrorCode::refused,
  // with Kubernetes' reason, if it cannot run there either. Returns ErrorCode::inconclusive if a
  // difference from a server Pod could explain its failure (pod_differences.h).
  base::Result<base::CommandResult> run(const StatefulSet& set, const std::vector<Trial>& trials);

 private:
  Kubectl& kubectl_;
  std::map<std::string, base::Result<base::CommandResult>>
      results_;  // keyed by all inputs of the trial
};

// Returns the first line of output from a failed test Pod, omitting any usage text or stack trace
// that follows.
std::string first_line_of(const base::CommandResult& result);

}  // namespace platform
