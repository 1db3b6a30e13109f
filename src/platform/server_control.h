// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/redact.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"
#include "platform/server_context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace platform {

struct RunningServer {
  base::ProcessId id;
  plan::fs::path binary;  // the resolved path of the executable; the image of a container
  std::vector<std::string> command;  // the complete command line
  std::vector<int> listens;          // TCP ports; in lame duck mode without the client port
  // the staged release it was started from; empty if not managed by natsctl yet
  std::string release;
  std::string image = {};  // image reference of a container or Pod: "nats:2.10.27-alpine"
};

// The current state of the host.
struct Facts {
  std::string os;    // "linux"
  std::string arch;  // "amd64"
  std::uint64_t free_bytes = 0;
  bool may_write = true;  // natsctl's directory for the node exists or can be created
  std::optional<RunningServer> running;
  std::string active_release;         // version; empty if natsctl has not activated one yet
  std::vector<std::string> releases;  // versions of the staged releases
  std::vector<int> busy_ports;        // TCP ports with a listener on the host
  // Directories that outlive the server's container or Pod; absent for a server without one, whose
  // files all persist.
  std::optional<std::vector<std::string>> persistent_directories = {};
  // With Traits::starts_from_template: the image of the next start.
  std::string next_image = {};
  // With Traits::starts_from_template: the server was made from an earlier template.
  bool is_outdated = false;
  bool is_ready = true;  // the platform sends clients to the server, as far as it decides that
  // The platform works on a restart() of any natsctl, and has not started the next server yet.
  bool is_restarting = false;
  // The machine of the server, if the platform chooses it: the Kubernetes node of a Pod.
  std::string machine = {};
};

enum class Signal { interrupt, terminate, kill, lame_duck, reload, reopen_log };

// Returns whether the signal makes the server exit.
constexpr bool stops_server(Signal signal) {
  return signal != Signal::reload && signal != Signal::reopen_log;
}

// Returns the name without "SIG", as kill(1) takes it.
constexpr const char* shell_signal_name(Signal signal) {
  switch (signal) {
    case Signal::interrupt:
      return "INT";
    case Signal::terminate:
      return "TERM";
    case Signal::kill:
      return "KILL";
    case Signal::lame_duck:
      return "USR2";  // Source: docs.nats.io/running-a-nats-service/nats_admin/signals
    case Signal::reload:
      return "HUP";
    case Signal::reopen_log:
      return "USR1";
  }
  return "";
}

// Arguments for the binary of the active release.
struct StartSpec {
  std::vector<std::string> args;
  // For the temporary node. It enters lame duck mode when keep_alive() has not been called for this
  // long. Its secrets are removed when it exits. Where no watchdog can run, a Pod gets a fixed lifetime
  // instead, and a container has no limit.
  std::optional<base::nanoseconds> ttl = {};
};

struct RestartSpec {
  base::ProcessId server;
  Signal signal = Signal::lame_duck;  // or Signal::interrupt
  base::nanoseconds stop_timeout{};   // afterwards the platform ends the server by force
  StartSpec start = {};
  bool reboots_host = false;  // only for a unit that machine.h accepts; the boot starts the server
};

// Finds, starts and stops the server of one node. Part of its Executor.
class ServerControl {
 public:
  virtual ~ServerControl() = default;

  // Returns the current state. Read-only.
  virtual base::Result<Facts> facts() = 0;

  // Returns the context of the running server, else the recorded one of its predecessor, else that
  // of a new server. Read-only.
  virtual base::Result<ServerContext> context() { return ServerContext(); }

  // Asks the server for its ID from its own host, where no address of the plan can lead elsewhere (I2).
  // Empty if natsctl reaches the server in that way already, or if it gives no answer. Read-only.
  virtual base::Result<std::string> ask_server_id() { return std::string(); }

  // Returns whether the process is running.
  virtual base::Result<bool> runs(const base::ProcessId& id) = 0;

  // Returns the last lines of the server's output, redacted. Empty if it is not available.
  std::string last_output(int lines) { return base::redacted_output(read_output(lines)); }

  // Asks the platform to stop the server and then to start the active release. Returns as soon as the
  // platform has taken the request, which it completes without natsctl (I27). Does nothing if that
  // restart is already under way. Returns ErrorCode::not_found if the server is no longer running.
  virtual base::Result<void> restart(const RestartSpec& spec) = 0;

  // Ensures that a server runs, and returns its process without checking its health. Waits for a
  // restart that is under way, and fails if that does. If no server runs otherwise, starts the active
  // release. Containers and units keep their arguments. Returns ErrorCode::invalid if the server would
  // have no arguments.
  virtual base::Result<base::ProcessId> start(const StartSpec& spec) = 0;

  // Signals the server, also during a restart, which this may shorten. Never keeps its supervisor from
  // starting it again. Returns ErrorCode::not_found if `expected` is no longer running.
  virtual base::Result<void> signal(Signal signal, const base::ProcessId& expected) = 0;

  // Prepares the node's directory for a server without a predecessor, such as the temporary node.
  // Other users cannot read its secrets, and it can write in the subdirectory `data`. With sudo, it
  // gets the user and groups of `model`, if that has any. Call it before write_file().
  virtual base::Result<void> prepare_new_server(const plan::fs::path& /*data*/,
                                                const ServerContext& /*model*/) {
    return {};
  }

  // Restarts the time of StartSpec::ttl. Does nothing without such a server. May be called during
  // another operation.
  virtual base::Result<void> keep_alive() { return {}; }

 private:
  virtual std::string read_output(int lines) = 0;
};

}  // namespace platform
