// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "findings/finding.h"
#include "plan/plan.h"

#include <string>

// Finding kinds and helpers shared by all platform audits. An audit checks the systemd unit,
// container or StatefulSet that runs a server.
namespace platform {

extern const findings::Kind kAbruptStop;
extern const findings::Kind kCommandLineChanges;
extern const findings::Kind kDirectoryUnusable;
extern const findings::Kind kPlanMismatch;
extern const findings::Kind kInterruptedRun;
extern const findings::Kind kPodNotHeld;
extern const findings::Kind kKubernetesPermissions;
extern const findings::Kind kManagedContainer;
extern const findings::Kind kTempNodeNotCreated;
extern const findings::Kind kUnstableAddress;
extern const findings::Kind kWrongRelease;

// Collects the findings for one node. Messages should not name the node, container or Pod, so that
// identical findings for different nodes can be merged.
struct AuditReport {
  std::string node;
  findings::Findings found = {};

  void add(const findings::Kind& kind, std::string what, std::string remedy = {});
};

// Reports a server that belongs to an orchestrator which natsctl cannot control, such as Docker
// Swarm. Unlike Deployment::audit(), this applies to every operation that changes a server.
// Read-only.
base::Result<findings::Findings> audit_orchestrator(const plan::Node& node);

}  // namespace platform
