// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/proc.h"
#include "base/redact.h"
#include "base/result.h"
#include "base/units.h"
#include "plan/plan.h"
#include "platform/server_context.h"
#include "platform/server_exit.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace platform {

struct RunningServer {
  base::ProcessId id;
  plan::fs::path binary;             // resolved path of the executable, or a container's image
  std::vector<std::string> command;  // the complete command line
  std::vector<int> listens;          // TCP ports; excludes the client port in lame duck mode
  // The version of the natsctl-managed release that the server is running. Empty if natsctl has
  // neither started the server nor taken it over with Releases::adopt().
  std::string release;
  std::string image = {};  // image reference of a container or Pod: "nats:2.10.27-alpine"
};

// A snapshot of the state of a node's host and server.
struct Facts {
  std::string os;    // "linux"
  std::string arch;  // "amd64"
  std::uint64_t free_bytes = 0;
  bool may_write = true;  // natsctl's directory for the node exists or can be created
  std::optional<RunningServer> running;
  std::string active_release;         // version; empty if natsctl has not activated one yet
  std::vector<std::string> releases;  // versions of the staged releases
  std::vector<int> busy_ports;        // TCP ports with a listener on the host
  // Directories that outlive the server's container or Pod. Unset if the server is not
  // containerized, in which case all files persist.
  std::optional<std::vector<std::string>> persistent_directories = {};
  // The image that the server will run after its next restart. Set only on platforms that start
  // servers from a template (Traits::starts_from_template).
  std::string next_image = {};
  // True if the server's template, such as a Pod template, has changed since the server was
  // created. Always false on platforms without templates.
  bool is_outdated = false;
  bool is_ready = true;  // false if the platform is not routing clients to the server
  // True if a restart() requested by any natsctl process is in progress and the new server has not
  // started yet. Also true while a Pod is being deleted.
  bool is_restarting = false;
  // The machine that the platform scheduled the server on, if any, such as a Pod's Kubernetes node.
  std::string machine = {};
};

enum class Signal { interrupt, terminate, kill, lame_duck, reload, reopen_log };

// Returns whether the signal makes the server exit.
constexpr bool stops_server(Signal signal) {
  return signal != Signal::reload && signal != Signal::reopen_log;
}

// Returns the signal name without the "SIG" prefix, as kill(1) expects.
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

// Options for starting a server.
struct StartSpec {
  std::vector<std::string> args;
  // The time to live of a temporary node. A watchdog puts the server into lame duck mode if
  // keep_alive() is not called for this long, and the server's secrets are removed when it exits.
  // Where a watchdog cannot run, Pods get a fixed lifetime instead, and containers have no time
  // limit.
  std::optional<base::nanoseconds> ttl = {};
};

struct RestartSpec {
  base::ProcessId server;
  Signal signal = Signal::lame_duck;  // or Signal::interrupt
  base::nanoseconds stop_timeout{};   // the server is killed after this timeout
  StartSpec start = {};
  bool reboots_host = false;  // reboot to restart the server; requires audit_reboot() to pass
};

// Finds, starts and stops one node's server. One of the interfaces that make up Executor.
class ServerControl {
 public:
  virtual ~ServerControl() = default;

  // Returns the current state of the host and the server. Read-only.
  virtual base::Result<Facts> facts() = 0;

  // Returns the environment, working directory, user and limits of the running server. If no server
  // is running, returns the values saved from the previous server or, failing that, the defaults
  // for a new server. Read-only.
  virtual base::Result<ServerContext> context() { return ServerContext(); }

  // Returns the server ID, as queried through the connection that makes the changes. Callers use it to
  // detect that they observe a different server (invariants I2 and I41). Returns an empty string if the
  // server does not respond, or if natsctl observes it on the same host anyway. Read-only.
  virtual base::Result<std::string> ask_server_id() { return std::string(); }

  // Returns whether the process is running.
  virtual base::Result<bool> runs(const base::ProcessId& id) = 0;

  // Returns how and why a server process has exited, also if a supervisor has replaced it since.
  // Without a PID, describes the most recent exit. The cause is ExitCause::unknown if the platform
  // has no record of this process. Read-only.
  virtual base::Result<ServerExit> find_exit(const base::ProcessId& /*id*/) { return ServerExit(); }

  // Returns the tail of the server's output with secrets redacted, or an empty string if it is
  // unavailable.
  std::string last_output(int lines) { return base::redacted_output(read_output(lines)); }

  // Asks the platform to stop the server and then start the active release. Returns as soon as the
  // request is accepted; the restart completes even if natsctl exits (invariant I27). Does nothing if the
  // restart is already in progress. Returns ErrorCode::not_found if the server is no longer
  // running.
  virtual base::Result<void> restart(const RestartSpec& spec) = 0;

  // Ensures that the server is running and returns its process ID, without checking its health. If
  // a restart is in progress, waits for it and returns an error if it fails. Otherwise starts the
  // active release if necessary. Containers and systemd units use their own arguments instead of
  // `spec.args`. Returns ErrorCode::invalid if the server would start without any arguments.
  //
  // Returns as soon as the process runs, because a server that recovers its store opens its client
  // port much later. ErrorCode::io means that the start has failed, which reverts the server.
  // ErrorCode::inconclusive means that it is only slow, which pauses the run (invariant I35).
  virtual base::Result<base::ProcessId> start(const StartSpec& spec) = 0;

  // Sends a signal to the server process `expected`, or returns ErrorCode::not_found if that
  // process is no longer running. May be called during a restart to make the old server exit
  // sooner. If the signal stops the server, its supervisor may still restart it.
  virtual base::Result<void> signal(Signal signal, const base::ProcessId& expected) = 0;

  // Prepares the node's directory for a brand-new server, such as the temporary node. The server
  // can write to the subdirectory `data`, and other users cannot read its secrets. With sudo, the
  // server runs with the user and groups of `model`, if set. Must be called before write_file().
  virtual base::Result<void> prepare_new_server(const plan::fs::path& /*data*/,
                                                const ServerContext& /*model*/) {
    return {};
  }

  // Resets the StartSpec::ttl timer. Does nothing if the server has no TTL. May be called
  // concurrently with other operations.
  virtual base::Result<void> keep_alive() { return {}; }

 private:
  virtual std::string read_output(int lines) = 0;
};

}  // namespace platform
