// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"

#include <string>
#include <vector>

namespace platform {

// Installs and selects the nats-server releases (binaries or images) that one node can run. One of
// the interfaces that make up Executor.
class Releases {
 public:
  virtual ~Releases() = default;

  // Returns the package that provides `version` in the host's package repositories, for use in
  // plan::Release::package. Returns an empty string if there is none. Read-only.
  virtual std::string find_package(const std::string& /*version*/) { return {}; }

  // Checks whether the release can be installed on the node, and returns a finding for each
  // problem. Makes no lasting changes.
  virtual base::Result<findings::Findings> audit_release(const plan::Release& /*release*/) {
    return findings::Findings();
  }

  // Describes how switching to the release affects the host, for the confirmation prompt. The
  // phrases omit the node name so that duplicates can be merged. Read-only.
  virtual std::vector<std::string> describe_change(const plan::Release& /*release*/) { return {}; }

  // Installs a release alongside the active one and verifies its SHA-256 checksum. The staged
  // release is not used until activate() is called. Idempotent.
  virtual base::Result<void> stage(const plan::Release& release) = 0;

  // Takes over a running server that natsctl did not start: saves the server's binary as release
  // `running_version`, activates that release, and records the process, directory and environment.
  // The saved binary is used for rollbacks, and for restarts until activate() selects another
  // release. Does nothing if no server is running or if natsctl started the server. Call this
  // before stopping the server, because the binary may be unavailable afterwards.
  virtual base::Result<void> adopt(const std::string& running_version) = 0;

  // Atomically selects the release that the server runs at its next start, regardless of who starts
  // it. The release must have been installed with stage(). Does not affect a running server.
  virtual base::Result<void> activate(const std::string& version) = 0;

  // Returns the binary or image for `version`, for use as argv[0] in HostAccess::run(). Fails if
  // that version has not been installed with stage().
  virtual base::Result<plan::fs::path> binary_path(const std::string& version) = 0;

  // Returns the SHA-256 of the binary, or the digest of the image, as "sha256:5f0c…". The server must
  // be running `version`. Returns an empty string if the digest is unknown. Read-only.
  virtual std::string digest(const std::string& /*version*/) { return {}; }

  // Deletes all state that natsctl stores for this node. Returns ErrorCode::refused if the node's
  // server is running.
  virtual base::Result<void> forget() = 0;
};

}  // namespace platform
