// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "rehearsal/cluster_snapshot.h"
#include "rehearsal/releases.h"

#include <string>
#include <vector>

namespace rehearsal {

struct ConfigValidation {
  findings::Findings rejections = {};
  std::vector<std::string> untested = {};  // "the real values of log_file, tls.cert_file"
};

// Runs `nats-server -t` on the complete config of each node, which a sandbox server never sees. Uses
// every release on the path and, for a changed config, the running one too.
//
// The configs come from other hosts (invariant I30). Secrets and paths are replaced with placeholders, and
// the binary runs in a temporary directory with an empty environment. An error means that a test
// could not run.
base::Result<ConfigValidation> validate_configs(const ClusterSnapshot& cluster,
                                                const Releases& releases);

}  // namespace rehearsal
