// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "rehearsal/cluster_snapshot.h"
#include "rehearsal/port_block.h"
#include "rehearsal/releases.h"

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace rehearsal {

// A local copy of a cluster for rehearsing an upgrade. Its servers use the real names and configs
// (see sandbox_config.h), but listen on free local ports. The plan's waiting periods are shortened
// to speed up the rehearsal.
struct Sandbox {
  plan::Plan plan;                              // the plan to rehearse
  std::map<std::string, plan::Release> before;  // starting release, by node name
  std::vector<PortBlock> ports;
  // Credentials for each account that has streams. An entry is empty if the servers do not require
  // authentication.
  std::map<std::string, plan::Auth> credentials;
  // Config features omitted from the sandbox, such as "the gateways to cluster 'WEST'".
  std::vector<std::string> left_out;
  // The files derived from NodeSnapshot::next_config, as a value for --config. Empty if there are none.
  std::string next_configs = {};
};

// Describes the real cluster that make_sandbox() copies, and the releases that the copy runs.
struct SandboxSource {
  const plan::Plan& plan;
  const ClusterSnapshot& cluster;
  const Releases& releases;
  // True if the cluster's secrets are unavailable, so natsctl must use sandbox credentials only.
  bool without_secrets = false;
};

// Prepares a sandbox and writes its configs under `directory`. Fails if a node's config cannot be
// read.
base::Result<Sandbox> make_sandbox(const SandboxSource& source,
                                   const std::filesystem::path& directory);

// Kills all processes whose binary is under `directory`, then removes the directory.
void remove_sandbox(const std::filesystem::path& directory);

}  // namespace rehearsal
