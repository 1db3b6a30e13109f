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

// The sandbox: servers on free ports of this host that stand for the nodes of a plan, with their
// names and configs (sandbox_config.h), and shorter gate and soak times.
struct Sandbox {
  plan::Plan plan;                              // the plan to rehearse
  std::map<std::string, plan::Release> before;  // the releases that the nodes start with, by name
  std::vector<PortBlock> ports;
  // Logins for the accounts that have streams, by account. An empty login is that of a server
  // that requires none.
  std::map<std::string, plan::Auth> logins;
  // Parts of the configs that the sandbox does not have: "the gateways to cluster 'WEST'".
  std::vector<std::string> left_out;
};

// What the sandbox is made from.
struct SandboxSource {
  const plan::Plan& plan;
  const ClusterSnapshot& cluster;
  const Releases& releases;
  // The secrets of the cluster are not known, so natsctl uses logins of the sandbox only.
  bool without_secrets = false;
};

// Writes the configs below `directory`. Fails if the config of a node cannot be read.
base::Result<Sandbox> make_sandbox(const SandboxSource& source,
                                   const std::filesystem::path& directory);

// Kills the servers of a sandbox, which are the processes whose binary is below `directory`, and
// removes the directory.
void remove_sandbox(const std::filesystem::path& directory);

}  // namespace rehearsal
