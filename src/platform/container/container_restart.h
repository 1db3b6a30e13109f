// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace platform {

// The release selected for a container's next start.
struct Activation {
  std::string version;
  std::string image;  // a reference that resolves to `image_id`
  std::string image_id;
  std::string replaces;  // the container's image ID at activation
  std::map<std::string, std::string> addresses =
      {};  // the container's IPs at activation, by network
};

struct RestartState {
  std::optional<Activation> activation;
  bool is_in_progress = false;
  std::string failure;  // why the last restart failed to start the new container
};

// The parameters for one run of the container restart script. The script either starts the
// replacement container `next` or runs Compose with `command`; at most one of them may be set. If
// neither is set, it starts the container's unit, or else restarts the existing container `old`.
struct RestartJob {
  std::optional<Container> old;           // unset if systemd has removed the container
  std::optional<RestartSpec> stop = {};   // unset if there is no server to stop
  std::string next = {};                  // ID of the replacement container
  std::vector<std::string> command = {};  // see ComposeHost::compose_command()
  // The same for starting the container. Empty if the engine can do that without Compose.
  std::vector<std::string> start_command = {};
  bool needs_this_machine = false;  // Compose needs files on natsctl's own host
  bool needs_root = false;          // Compose or the unit needs sudo
};

// Restarts a container using a detached script (restart.sh) that calls docker or podman. The
// restart state is stored in the container runtime, where every operator can see it. Container labels
// are immutable, so each piece of state (a "note") is a label on an empty volume:
//
//   NAME.natsctl-next      the release selected for the next start
//   NAME.natsctl-restart   the script's boot ID, PID and start time
//   NAME.natsctl-failure   the script's error message
class ContainerRestart {
 public:
  // Creates a restart handler for the container in `spec`. `engine` must outlive this object. No
  // I/O.
  ContainerRestart(Engine& engine, plan::ExecutorSpec spec);

  // Returns the current restart state. A restart whose script was killed does not count as in
  // progress. Read-only.
  base::Result<RestartState> state();

  // Waits until no restart is in progress, and returns the resulting state. This call has no
  // timeout, because the restart script enforces its own. Read-only.
  base::Result<RestartState> wait();

  // Stores the release to use at the container's next start, or clears the selection if
  // `activation` is nullopt. Must not be called during a restart.
  base::Result<void> reset(const std::optional<Activation>& activation);

  // Starts the restart script and returns once the server has been signaled. Must not be called
  // during a restart.
  base::Result<void> launch(const RestartJob& job);

 private:
  base::Result<std::map<std::string, std::string>> notes();  // keyed by volume name suffix
  base::Result<void> remove_note(const std::string& kind);
  base::Result<bool> is_alive(const std::string& script);

  Engine& engine_;
  plan::ExecutorSpec spec_;
};

const char* container_restart_script();

}  // namespace platform
