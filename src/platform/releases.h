// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"

#include <string>
#include <vector>

namespace platform {

// The binaries or images that one node can start. Part of its Executor.
class Releases {
 public:
  virtual ~Releases() = default;

  // Returns the package that provides `version` in the host's package repositories, for use in
  // plan::Release::package. Returns an empty string if there is none. Read-only.
  virtual std::string find_package(const std::string& /*version*/) { return {}; }

  // Reports foreseeable problems with staging the release. Leaves no changes behind.
  virtual base::Result<findings::Findings> audit_release(const plan::Release& /*release*/) {
    return findings::Findings();
  }

  // Describes how switching to the release affects the host, for the confirmation prompt. The
  // phrases omit the node name so that duplicates can be merged. Read-only.
  virtual std::vector<std::string> describe_change(const plan::Release& /*release*/) { return {}; }

  // Installs a release next to the active one and verifies its sha256. Does not affect the active
  // release. Idempotent.
  virtual base::Result<void> stage(const plan::Release& release) = 0;

  // Takes over a running server that natsctl did not start: saves its binary as release
  // `running_version`, activates that release, and records the process, directory and environment.
  // This enables rollback, and restarts use the old binary until activate() is called. Does nothing
  // if no server is running or natsctl started it. Call this before stopping the server, because
  // the binary may be unavailable afterwards.
  virtual base::Result<void> adopt(const std::string& running_version) = 0;

  // Atomically selects a staged release for the next start, regardless of who starts the server.
  // Does not affect a running server.
  virtual base::Result<void> activate(const std::string& version) = 0;

  // Returns the binary of a staged release in a form that run() accepts. Fails if it is not staged.
  virtual base::Result<plan::fs::path> program(const std::string& version) = 0;

  // Deletes all state that natsctl stores for this node. Returns ErrorCode::refused if the node's
  // server is running.
  virtual base::Result<void> forget() = 0;
};

}  // namespace platform
