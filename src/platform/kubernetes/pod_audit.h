// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "platform/kubernetes/pod.h"

#include <optional>
#include <string>
#include <vector>

// Checks the configuration of a StatefulSet that runs NATS servers. No I/O.
namespace platform {

// Additional inputs to audit_pod().
struct PodAuditContext {
  std::vector<Pod> pods;  // all Pods of the StatefulSet
  ConfigSummary config = {};
  bool is_reachable = true;  // the node's client port is reachable from here
};

// Checks a Pod and its StatefulSet for configuration problems. Findings about the StatefulSet
// itself are not attributed to a server, so they are identical for all of its Pods.
findings::Findings audit_pod(const StatefulSet& set,
                             const std::optional<Pod>& pod,
                             const plan::Node& node,
                             const PodAuditContext& context);

}  // namespace platform
