// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

namespace platform {

// The server settings that audit() depends on. The defaults match nats-server's.
struct ConfigSummary {
  base::nanoseconds lame_duck_duration = std::chrono::minutes(2);
  bool has_jetstream = false;
};

// Describes how to permanently remove a server that only the deployment's owner can remove.
struct Removal {
  std::vector<std::string> along = {};  // other servers that would be removed along with this one
  std::string request = {};             // instructions for the owner
  bool has_begun = false;               // the owner has already requested the removal
  std::string remains = {};             // a sentence describing what is left behind; may be empty
};

// The systemd unit, Compose project or StatefulSet that manages a server. It must keep working as
// before once natsctl is done (I26). Part of the node's Executor.
class Deployment {
 public:
  virtual ~Deployment() = default;

  // Checks the deployment for problems that facts() does not reveal. Read-only.
  virtual base::Result<findings::Findings> audit(const ConfigSummary& /*config*/) {
    return findings::Findings();
  }

  // Adds the host details that a runbook needs to `spec`. Read-only.
  virtual void add_runbook_details(plan::ExecutorSpec& /*spec*/) {}

  // Called once a run has acquired its leases. Records the current deployment settings as the
  // baseline. Idempotent.
  virtual base::Result<void> begin_change() { return {}; }

  // Describes the other servers that the platform is not yet routing clients to, even though they
  // may be healthy. An empty result means that this server can be taken out of service. Read-only.
  virtual base::Result<std::string> find_unready_peers() { return std::string(); }

  // Describes any external change since begin_change() that affects the server's next start, and
  // what to do about it. Returns an empty string if there is none. Read-only.
  virtual std::string find_external_change() { return {}; }

  // Restores the settings that the run suspended. Called after the last step. Returns
  // ErrorCode::refused if a restart would switch the server to a different release. Idempotent.
  virtual base::Result<void> finish_change() { return {}; }

  // Restores settings and cleans up as far as is safe. Called whenever a run stops, before its
  // leases are released.
  virtual void end_change() {}

  // Returns how the deployment's owner removes this server, or nullopt if natsctl has to stop it
  // permanently itself. Read-only.
  virtual base::Result<std::optional<Removal>> removal_by_owner() {
    return std::optional<Removal>();
  }

  // Whether a config change is the only reason that the server is outdated (Facts::is_outdated),
  // and if so, how the config gets reloaded.
  enum class ConfigUpdate { none, manual, by_reloader };

  virtual ConfigUpdate pending_config_update() { return ConfigUpdate::none; }

  // Describes what `natsctl controller` is doing with the servers, and why. Returns an empty string
  // if no controller manages them.
  virtual std::string describe_controller() { return {}; }

  // Returns the manual follow-up steps that remain once the active release is running, one sentence
  // each.
  virtual std::vector<std::string> manual_follow_ups() { return {}; }
};

}  // namespace platform
