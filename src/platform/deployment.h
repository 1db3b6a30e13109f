// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "plan/plan.h"

#include <optional>
#include <string>
#include <vector>

namespace platform {

// The server config settings that Deployment::audit() needs. The defaults match nats-server's.
struct ConfigSummary {
  base::nanoseconds lame_duck_duration = std::chrono::minutes(2);
  bool has_jetstream = false;
  std::optional<std::string> pid_file = {};  // empty if it sets none; absent if it cannot be read
};

// Describes how an operator can permanently remove a server that natsctl does not remove itself,
// such as a Pod of a StatefulSet.
struct Removal {
  std::vector<std::string> along = {};  // other servers that would be removed along with this one
  std::string request = {};             // instructions for the operator
  bool has_begun = false;               // the operator has already requested the removal
  std::string remains = {};             // a sentence describing what is left behind; may be empty
};

// Interface to the systemd unit, Compose project or StatefulSet that manages a server. The
// deployment must keep working as before once natsctl is done (invariant I26). One of the interfaces that
// make up Executor.
class Deployment {
 public:
  virtual ~Deployment() = default;

  // Checks the deployment's settings for problems that would affect a restart of the server.
  // Read-only.
  virtual base::Result<findings::Findings> audit(const ConfigSummary& /*config*/) {
    return findings::Findings();
  }

  // Fills in `spec` with the host details that are needed to generate a runbook. Does not change
  // the host.
  virtual void add_runbook_details(plan::ExecutorSpec& /*spec*/) {}

  // Saves the current deployment settings, so that find_external_change() can detect later edits.
  // Called after a run has locked the cluster. Idempotent.
  virtual base::Result<void> begin_change() { return {}; }

  // Returns a description of any other servers that the platform is not yet sending client traffic
  // to, such as unready Pods. An empty result means that this server can be taken out of service.
  // Read-only.
  virtual base::Result<std::string> find_unready_peers() { return std::string(); }

  // Checks whether someone else has changed the deployment since begin_change() in a way that
  // affects the server's next start. Returns a description of the change with advice for the
  // operator, or an empty string if nothing changed. Read-only.
  virtual std::string find_external_change() { return {}; }

  // Restores the deployment settings that natsctl overrode during the run. Called after the last
  // step. Returns ErrorCode::refused if the server's next restart would switch it to a different
  // release. Idempotent.
  virtual base::Result<void> finish_change() { return {}; }

  // Ensures that the server keeps its release if the platform recreates it (I46). Called whenever a run
  // stops, or waits for the operator, for one server at a time. The next Releases::activate() ends that.
  // Idempotent. If the platform cannot ensure it, manual_follow_ups() says so.
  virtual void hold_change() {}

  // Cleans up after a run, and restores deployment settings where it is safe to do so. Called
  // before the run unlocks the cluster, whether or not the run succeeded.
  virtual void end_change() {}

  // Removes the copies of the server's secrets that natsctl will not need to start it. Called once no
  // run is left to finish. `is_retired` means that the server has left the cluster. Idempotent.
  virtual base::Result<void> remove_unneeded_secrets(bool /*is_retired*/) { return {}; }

  // Returns instructions for the operator to remove this server from its deployment, for example by
  // scaling down a StatefulSet. Returns nullopt if natsctl decommissions the server itself.
  // Read-only.
  virtual base::Result<std::optional<Removal>> removal_by_owner() {
    return std::optional<Removal>();
  }

  // Waits until the running server sees `files` as read_file() returns them. Kubernetes updates
  // mounted ConfigMaps and Secrets with a delay. Returns false if only a restart can ensure that.
  // Fails if a file has changed since it was first read, because the checks have not seen it.
  virtual base::Result<bool> sync_files(const std::vector<std::string>& /*files*/) { return true; }

  // Returns advice on what may block the connections between this temporary node and the cluster,
  // in full sentences, or an empty string if the platform has none.
  virtual std::string network_advice() { return {}; }

  // Describes what `natsctl controller` is doing with the servers, and why. Returns an empty string
  // if no controller manages them.
  virtual std::string describe_controller() { return {}; }

  // Returns the steps that the operator must perform manually after the upgrade, one sentence per
  // step.
  virtual std::vector<std::string> manual_follow_ups() { return {}; }
};

}  // namespace platform
