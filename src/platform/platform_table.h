// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "platform/discovery.h"
#include "platform/executor.h"
#include "platform/platform.h"
#include "platform/runbook.h"

#include <memory>
#include <string>
#include <vector>

// The registry of platforms that servers can run on. To add a platform, define a Platform in a new
// subdirectory, add a row to platform_table.cc, and add its plan keys to plan/node_schema.cc. This
// header is internal to src/platform.
namespace platform {

struct Platform {
  std::vector<std::string> types;  // the executor.type values that select this platform

  Traits (*traits)(const plan::ExecutorSpec& spec) = nullptr;
  std::unique_ptr<Executor> (*make_executor)(const plan::Node& node) = nullptr;
  std::unique_ptr<Runbook> (*make_runbook)(const plan::Node& node,
                                           const plan::Release& release) = nullptr;
  // Returns the dialer's route to a host name in a node's addresses. An empty route ID means a
  // direct connection.
  net::Route (*route)(const plan::ExecutorSpec& spec, const std::string& host) = nullptr;

  // Discovery hooks: whether a search applies to this platform, and how to find its servers.
  bool (*is_searched)(const Search& search) = nullptr;
  base::Result<std::vector<Candidate>> (*find_candidates)(const Search& search) = nullptr;

  // See server_not_found() and copy_server_binary() in platform.h.
  findings::Finding (*server_not_found)(const plan::Node& node) = nullptr;
  base::Result<void> (*copy_binary)(Executor& executor,
                                    const plan::Node& node,
                                    const RunningServer& server,
                                    const plan::fs::path& to) = nullptr;
};

Platform host_platform();
Platform container_platform();
Platform kubernetes_platform();

// Returns all platforms in priority order; a search uses the first that applies. The host platform
// is last because a container search may also list hosts.
const std::vector<Platform>& platforms();

// Returns the platform for `spec`, which must come from a validated plan.
const Platform& platform_of(const plan::ExecutorSpec& spec);

}  // namespace platform
