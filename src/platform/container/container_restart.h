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

// The parameters for one run of the restart script. At most one of `next` and `command` is set. If
// neither is set, `old` is restarted.
struct RestartJob {
  std::optional<Container> old;           // unset if systemd has removed the container
  std::optional<RestartSpec> stop = {};   // unset if there is no server to stop
  std::string next = {};                  // ID of the replacement container
  std::vector<std::string> command = {};  // Compose with its arguments, or `systemctl` for a unit
  bool needs_this_machine = false;  // the files for `command` are local, not on the engine's host
  bool needs_root = false;          // `command` needs root, so the whole script runs as root
};

// Restarts a container using a detached script (restart.sh) that calls the engine's CLI. The
// restart state is stored in the engine, so that it is visible to every operator. Container labels
// are immutable, so each piece of state (a "note") is a label on an empty volume:
//
//   NAME.natsctl-next      the Activation
//   NAME.natsctl-restart   the script's boot ID, PID and start time
//   NAME.natsctl-failure   the script's error message
class ContainerRestart {
 public:
  // `engine` must outlive this object. Does no I/O.
  ContainerRestart(Engine& engine, plan::ExecutorSpec spec);

  // Returns the current restart state. A restart whose script was killed does not count as in
  // progress. Read-only.
  base::Result<RestartState> state();

  // Waits until no restart is in progress and returns the state. The script enforces its own
  // timeouts. Read-only.
  base::Result<RestartState> wait();

  // Replaces or clears the stored activation. Must not be called during a restart.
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
