// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "net/dialer.h"
#include "platform/discovery.h"
#include "platform/executor.h"
#include "platform/place.h"
#include "platform/platform.h"
#include "platform/runbook.h"
#include "platform/test_servers.h"

#include <memory>
#include <string>
#include <vector>

// The registry of platforms that servers can run on. README.md has the steps for adding one. This
// header is internal to src/platform.
namespace platform {

struct Platform {
  std::vector<std::string> types;  // the executor.type values that select this platform

  Traits (*traits)(const plan::ExecutorSpec& spec) = nullptr;
  std::unique_ptr<Executor> (*make_executor)(const plan::Node& node) = nullptr;
  std::unique_ptr<Runbook> (*make_runbook)(const plan::Node& node,
                                           const plan::Release& release) = nullptr;
  Place (*locate)(plan::ExecutorSpec& spec, const Place* earlier) = nullptr;  // see place.h
  // Returns the connection method, such as an ssh tunnel, for `host`, which is one of a node's host
  // names. An empty Route ID means a direct connection.
  net::Route (*route)(const plan::ExecutorSpec& spec, const std::string& host) = nullptr;

  // These hooks implement server discovery. is_searched() returns whether a search applies to this
  // platform, and find_candidates() returns the matching servers.
  bool (*is_searched)(const Search& search) = nullptr;
  base::Result<std::vector<Candidate>> (*find_candidates)(const Search& search) = nullptr;

  // These hooks implement two functions from platform.h. server_not_found() returns the finding for
  // a server whose process, container or Pod cannot be found. copy_binary() copies a running
  // server's binary to a local file.
  findings::Finding (*server_not_found)(const plan::Node& node) = nullptr;
  base::Result<void> (*copy_binary)(Executor& executor,
                                    const plan::Node& node,
                                    const RunningServer& server,
                                    const plan::fs::path& to) = nullptr;

  // Implements the function of the same name in test_servers.h.
  base::Result<std::unique_ptr<TestServers>> (*make_test_servers)(
      Executor& executor, const plan::Node& member, const TestReleases& releases) = nullptr;

  // Implements the function of the same name in audit.h. Unset if there is nothing to check.
  base::Result<findings::Findings> (*audit_orchestrator)(const plan::Node& node) = nullptr;
};

Platform host_platform();
Platform container_platform();
Platform kubernetes_platform();

// Returns all platforms in priority order. Server discovery uses the first one that matches the
// user's options. The host platform comes last because host options can also be used to find
// containers.
const std::vector<Platform>& platforms();

// Returns the platform for `spec`, which must come from a validated plan.
const Platform& platform_of(const plan::ExecutorSpec& spec);

}  // namespace platform
