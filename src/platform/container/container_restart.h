// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace platform {

// The release of a container's next start.
struct Activation {
  std::string version;
  std::string image;  // a name of `image_id`
  std::string image_id;
  std::string replaces;                               // the container's image ID at that time
  std::map<std::string, std::string> addresses = {};  // the container's at that time, by network
};

struct RestartState {
  std::optional<Activation> activation;
  bool is_under_way = false;
  std::string failure;  // why the last script could not start the next container
};

// The work of one script. At most one of `next` and `command` is set. Without both, `old` starts again.
struct RestartJob {
  std::optional<Container> old;           // absent if its unit has removed it
  std::optional<RestartSpec> stop = {};   // absent if no server needs a signal
  std::string next = {};                  // ID of the container that gets the name
  std::vector<std::string> command = {};  // Compose with its arguments, or `systemctl` for a unit
  bool needs_this_machine = false;        // the engine's host lacks the files for `command`
  bool needs_root =
      false;  // for `command`; the whole script runs as root, since it has no password
};

// The restarts of one container. A detached script (restart.sh) does each of them with the engine's
// command line program. Their state is in the engine, where every operator finds it. The labels of a
// container cannot change, so each note is the label of an empty volume:
//
//   NAME.natsctl-next      the activation
//   NAME.natsctl-restart   the boot ID, PID and start time of the script
//   NAME.natsctl-failure   its error
class ContainerRestart {
 public:
  // `engine` must outlive this object. Does no I/O.
  ContainerRestart(Engine& engine, plan::ExecutorSpec spec);

  // A script that was killed is not under way. Read-only.
  base::Result<RestartState> state();

  // Returns the state once no restart is under way. The script has its own time limits. Read-only.
  base::Result<RestartState> wait();

  // Replaces or removes the activation. No restart may be under way.
  base::Result<void> reset(const std::optional<Activation>& activation);

  // Starts the script, and returns when the server has its signal. No restart may be under way.
  base::Result<void> launch(const RestartJob& job);

 private:
  base::Result<std::map<std::string, std::string>> notes();  // by the last word of their names
  base::Result<void> remove_note(const std::string& kind);
  base::Result<bool> is_alive(const std::string& script);

  Engine& engine_;
  plan::ExecutorSpec spec_;
};

const char* container_restart_script();

}  // namespace platform
