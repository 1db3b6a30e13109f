// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/config_files.h"
#include "platform/deployment.h"
#include "platform/host_access.h"
#include "platform/record_store.h"
#include "platform/releases.h"
#include "platform/server_control.h"

#include <functional>
#include <map>
#include <memory>
#include <string>

namespace platform {

namespace fs = std::filesystem;

// Manages one node's server on its platform. Every operation is safe to retry after natsctl or the
// host crashes: completed parts remain in effect, and incomplete parts have no effect. After
// ErrorCode::timeout, which includes a lost connection, the outcome is unknown; call facts() to
// find out. tests/support/executor_contract.h verifies this contract for every executor.
//
// Not thread-safe, but separate executors are independent.
class Executor : public ServerControl,
                 public Releases,
                 public HostAccess,
                 public ConfigFiles,
                 public Deployment {
 public:
  // Returns the node's run record store, which is owned by this executor. May return nullptr for a
  // temporary node.
  virtual RecordStore* records() { return nullptr; }
};

using Executors = std::map<std::string, std::unique_ptr<Executor>>;  // by node name

}  // namespace platform
