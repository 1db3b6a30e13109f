// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

namespace platform {

// What an audit needs to know of the server's config. The defaults are those of nats-server.
struct ConfigSummary {
  base::nanoseconds lame_duck_duration = std::chrono::minutes(2);
  bool has_jetstream = false;
};

// How a server leaves for good if only its owner can remove it.
struct Removal {
  std::vector<std::string> along = {};  // the servers that the owner would remove with it
  std::string request = {};             // what the owner has to do
  bool has_begun = false;               // the owner has done that
  std::string remains = {};             // a sentence about what is left afterwards; may be empty
};

// What the owner of a server has set up around it: a unit, a Compose project or a StatefulSet. It must
// work afterwards as before (I26). Part of the node's Executor.
class Deployment {
 public:
  virtual ~Deployment() = default;

  // Checks the configuration of the host beyond facts(). Read-only.
  virtual base::Result<findings::Findings> audit(const ConfigSummary& /*config*/) {
    return findings::Findings();
  }

  // Adds to the node's spec what a runbook must know about its host. Read-only.
  virtual void add_runbook_details(plan::ExecutorSpec& /*spec*/) {}

  // A run has got its leases, and takes the owner's settings as they are now. Idempotent.
  virtual base::Result<void> begin_change() { return {}; }

  // Says which other servers the platform gives no clients yet, although they may be healthy. Empty:
  // it can do without this server. Read-only.
  virtual base::Result<std::string> find_unready_peers() { return std::string(); }

  // Says what another writer has changed about the server's next start since begin_change(), and what to
  // do about it. Empty: nothing. Read-only.
  virtual std::string find_foreign_change() { return {}; }

  // After the last step of a run: restores the settings that it has suspended. Returns
  // ErrorCode::refused if the platform would not start the running release again. Idempotent.
  virtual base::Result<void> finish_change() { return {}; }

  // The run stops for any reason, and still has its leases. Restores and removes what it safely can.
  virtual void end_change() {}

  // Returns nothing if natsctl itself would have to stop the server for good. Read-only.
  virtual base::Result<std::optional<Removal>> removal_by_owner() {
    return std::optional<Removal>();
  }

  // Says whether only its config makes the server outdated (Facts::is_outdated), and who would reload that.
  enum class ConfigUpdate { none, manual, by_reloader };

  virtual ConfigUpdate pending_config_update() { return ConfigUpdate::none; }

  // Says what `natsctl controller` does with the servers, and why. Empty: it does not serve them.
  virtual std::string describe_controller() { return {}; }

  // Returns the manual steps that remain after the active release was started, one sentence each.
  virtual std::vector<std::string> manual_follow_ups() { return {}; }
};

}  // namespace platform
