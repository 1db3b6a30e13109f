// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"

#include <string>

// What the audits of all platforms have in common. An audit checks how a server is run: its systemd
// unit, its container or its StatefulSet.
namespace platform {

extern const findings::Kind kAbruptStop;
extern const findings::Kind kDirectoryUnusable;
extern const findings::Kind kExecutorMismatch;
extern const findings::Kind kInterruptedRun;
extern const findings::Kind kKubernetesPermissions;
extern const findings::Kind kTempNodeRefused;
extern const findings::Kind kUnstableAddress;
extern const findings::Kind kWrongRelease;

// Collects the findings about one node. Their texts should name neither the node nor its container
// or Pod, so that they merge with equal findings about other nodes.
struct AuditReport {
  std::string node;
  findings::Findings found = {};

  void add(const findings::Kind& kind, std::string what, std::string remedy = {});
};

}  // namespace platform
