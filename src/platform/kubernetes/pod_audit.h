// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "platform/kubernetes/pod.h"

#include <optional>
#include <string>
#include <vector>

// Checks the configuration of a StatefulSet that runs NATS servers. Pure.
namespace platform {

// Input of the checks in addition to the StatefulSet and the Pod.
struct PodAuditContext {
  std::vector<Pod> pods;  // all Pods of the StatefulSet
  ConfigSummary config = {};
  bool is_reachable = true;  // the node's client port is reachable from here
};

// Findings about the StatefulSet as a whole have no subject, so they are equal for all its Pods.
findings::Findings audit_pod(const StatefulSet& set,
                             const std::optional<Pod>& pod,
                             const plan::Node& node,
                             const PodAuditContext& context);

}  // namespace platform
