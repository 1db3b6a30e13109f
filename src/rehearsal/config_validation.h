// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/process.h"
#include "findings/finding.h"
#include "rehearsal/cluster_snapshot.h"
#include "rehearsal/releases.h"

#include <functional>
#include <string>
#include <vector>

namespace rehearsal {

// Runs `nats-server -t` on the text of a config. The output calls that file kTestedFile.
using ConfigTester = std::function<base::Result<base::CommandResult>(const std::string& text)>;
inline constexpr const char* kTestedFile = "nats.conf";

// The binary runs in a temporary directory, with an empty environment.
base::Result<ConfigTester> make_local_tester(const std::filesystem::path& binary);

// Tests the config with placeholders for its secrets and paths. Returns a finding if it is rejected,
// or tested only in part.
// `has_positions` is false if the lines of the config are not those of a file that the user has.
base::Result<findings::Findings> find_rejection(const std::string& node,
                                                const config::ServerConfig& config,
                                                const std::string& version,
                                                const ConfigTester& tester,
                                                bool has_positions = true);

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
