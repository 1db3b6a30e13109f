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

// The platforms on which servers can run. A platform is one subdirectory, which defines one Platform,
// and one row in platform_table.cc. Its keys in the plan are in plan/node_schema.cc. Only this directory
// includes this header.
namespace platform {

struct Platform {
  std::vector<std::string> types;  // its values of executor.type

  Traits (*traits)(const plan::ExecutorSpec& spec) = nullptr;
  std::unique_ptr<Executor> (*make_executor)(const plan::Node& node) = nullptr;
  std::unique_ptr<Runbook> (*make_runbook)(const plan::Node& node,
                                           const plan::Release& release) = nullptr;
  // How the dialer reaches a host name of a node's addresses. Without an ID: directly.
  net::Route (*route)(const plan::ExecutorSpec& spec, const std::string& host) = nullptr;

  // Discovery: whether the search names servers of this platform, and how to find them.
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

// A search uses the first platform that it names. Hosts are last, because a search for containers may
// name their hosts, too.
const std::vector<Platform>& platforms();

// The spec must be from a validated plan.
const Platform& platform_of(const plan::ExecutorSpec& spec);

}  // namespace platform
