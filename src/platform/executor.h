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

// Access to the host of one node. All operations can be repeated after a crash of natsctl or of the
// host: completed parts remain in effect, and incomplete parts have no effect. After
// ErrorCode::timeout, which includes a lost connection, the effect is unknown; use facts() to
// determine it. tests/support/executor_contract.h tests this contract for every executor.
//
// Not thread-safe; different executors are independent.
class Executor : public ServerControl,
                 public Releases,
                 public HostAccess,
                 public ConfigFiles,
                 public Deployment {
 public:
  // Returns the store of a member, which lives as long as this object. Others may have none.
  virtual RecordStore* records() { return nullptr; }
};

using Executors = std::map<std::string, std::unique_ptr<Executor>>;  // by node name

}  // namespace platform
