// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_command.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/environment.h"
#include "net/ssh_target.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <mutex>

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

namespace net {

namespace {

constexpr const char* kConnectionPersistence = "30s";  // longer than the polling interval of a run

bool make_private_directory(const plan::fs::path& directory) {
  ::mkdir(directory.c_str(), 0700);

  struct stat status{};

  return ::lstat(directory.c_str(), &status) == 0 && S_ISDIR(status.st_mode) &&
         status.st_uid == ::getuid() && (status.st_mode & 077U) == 0;
}

// Returns a private directory for sockets; empty if there is none. After `su`, $XDG_RUNTIME_DIR may
// be that of another user.
plan::fs::path socket_directory() {
  const plan::fs::path runtime = base::environment_variable("XDG_RUNTIME_DIR");
  if (!runtime.empty() && make_private_directory(runtime / "natsctl")) return runtime / "natsctl";
  const auto fallback = fmt::format("/tmp/natsctl-{}", ::getuid());
  return make_private_directory(fallback) ? fallback : "";
}

// Returns the socket of the shared connection; empty if there is none. No token of ControlPath covers
// everything that selects a host: %C ignores ProxyCommand, for example. systemd removes
// $XDG_RUNTIME_DIR at the last logout, which a run under nohup or tmux outlives.
plan::fs::path control_path(const plan::ExecutorSpec& spec) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, plan::fs::path>, plan::fs::path> sockets;
  const std::lock_guard lock(mutex);
  auto& socket = sockets[{spec.host, spec.ssh_config}];
  if (!socket.empty() && socket.parent_path() == socket_directory()) return socket;
  const auto file = private_file("ssh");
  socket = file ? *file : plan::fs::path();
  return socket;
}

// Returns the options that undo edits of the ssh config since the target was pinned. They are not
// passed needlessly, because an explicit HostName or User changes which Match blocks apply.
std::vector<std::string> options_to_restore(const plan::ExecutorSpec& spec,
                                            const SshSettings& pinned) {
  const auto current = pinned.empty() ? pinned : read_ssh_settings(spec);
  if (!current || *current == pinned) return {};
  std::vector<std::string> options;
  for (const auto& [name, value] : pinned)
    options.push_back(fmt::format("{}={}", name, value));
  if (!pinned.contains("ProxyJump") && !pinned.contains("ProxyCommand"))
    options.emplace_back("ProxyCommand=none");
  if (!pinned.contains("HostKeyAlias") && current->contains("HostKeyAlias")) {
    const auto& host = pinned.at("HostName");
    const auto& port = pinned.at("Port");
    options.push_back("HostKeyAlias=" + (port == "22" ? host : fmt::format("[{}]:{}", host, port)));
  }
  return options;
}

}  // namespace

// The name is random, because a shared connection's socket outlives natsctl, and PIDs recur.
base::Result<plan::fs::path> private_file(std::string_view kind) {
  constexpr std::size_t kNameBytes = 9;
  const auto directory = socket_directory();
  if (!directory.empty())
    return directory /
           fmt::format("{}-{}", kind, base::to_base64url(base::random_bytes(kNameBytes)));
  return base::Error(base::ErrorCode::io,
                     "no private directory is available for natsctl's sockets; set XDG_RUNTIME_DIR "
                     "to a directory that you own");
}

std::vector<std::string> ssh_command(const plan::ExecutorSpec& spec,
                                     Connection connection,
                                     const std::string& line,
                                     const std::vector<std::string>& options) {
  std::vector<std::string> result = {"ssh", "-T"};
  result.insert(result.end(), options.begin(), options.end());
  if (!spec.ssh_config.empty()) {
    result.emplace_back("-F");
    result.push_back(spec.ssh_config.string());
  }

  std::vector<std::string> settings = {
      "BatchMode=yes",    // fail instead of prompting
      "ForwardAgent=no",  // root on a host could use the operator's keys
      connection == Connection::probe ? "ConnectTimeout=1" : "ConnectTimeout=10",  // seconds
      "ServerAliveInterval=5",  // a dead host is detected after three intervals
      "ServerAliveCountMax=3",
      "LogLevel=ERROR",
      // Like scp, ignore what the config sets up for interactive sessions. A RemoteCommand is an error
      // beside a command, and a LocalCommand writes to the same stdout. Source: OpenSSH scp.c, ssh.c
      "RemoteCommand=none",
      "PermitLocalCommand=no",
      "ForwardX11=no",
      // A tunnel cannot clear the config's forwardings without its own. Their ports may be in use.
      connection == Connection::tunnel ? "ClearAllForwardings=no" : "ClearAllForwardings=yes",
      "ExitOnForwardFailure=no",
  };
  if (connection != Connection::shared) {
    settings.emplace_back("ControlPath=none");
  } else if (const auto socket = control_path(spec); !socket.empty()) {
    settings.emplace_back("ControlMaster=auto");
    settings.push_back("ControlPath=" + socket.string());
    settings.push_back(std::string("ControlPersist=") + kConnectionPersistence);
  }
  const auto target = pinned_ssh_target(spec).value_or(SshTarget());
  std::ranges::move(options_to_restore(spec, target.settings), std::back_inserter(settings));

  for (auto& setting : settings) {
    result.emplace_back("-o");
    result.push_back(std::move(setting));
  }
  const auto& machine = target.machine.id;
  result.insert(result.end(),
                {"--", spec.host, machine.empty() ? line : guard_command_line(machine, line)});
  return result;
}

}  // namespace net
