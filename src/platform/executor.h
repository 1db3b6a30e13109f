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
// host crashes: completed parts remain in effect, and incomplete parts have no effect. If an
// operation returns ErrorCode::timeout (also used for a lost connection), it may or may not have
// taken effect; call facts() to read the current state. tests/support/executor_contract.h verifies
// this contract for every executor.
//
// Not thread-safe, but separate executors can be used concurrently.
class Executor : public ServerControl,
                 public Releases,
                 public HostAccess,
                 public ConfigFiles,
                 public Deployment {
 public:
  // Returns the store that keeps records of natsctl runs for this node. The executor owns the
  // store. May return nullptr for a temporary node.
  virtual RecordStore* records() { return nullptr; }

  // Like records(), for Document::history.
  virtual RecordStore* history() { return nullptr; }
};

using Executors = std::map<std::string, std::unique_ptr<Executor>>;  // by node name

}  // namespace platform
