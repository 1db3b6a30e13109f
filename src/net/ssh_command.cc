// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_command.h"

#include "base/environment.h"

#include <atomic>
#include <cstdlib>

#include <fmt/core.h>
#include <sys/stat.h>
#include <unistd.h>

namespace net {

namespace {

constexpr const char* kConnectionPersistence = "30s";  // longer than the polling interval of a run

bool make_private_directory(const plan::fs::path& directory) {
  ::mkdir(directory.c_str(), 0700);

  struct stat status {};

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

}  // namespace

base::Result<plan::fs::path> private_socket() {
  static std::atomic<int> count = 0;
  const auto directory = socket_directory();
  if (!directory.empty()) return directory / fmt::format("socket-{}-{}", ::getpid(), ++count);
  return base::Error(base::ErrorCode::io,
                     "no private directory is available for the tunnel socket; set XDG_RUNTIME_DIR "
                     "to a directory that you own");
}

std::vector<std::string> ssh_command(const plan::ExecutorSpec& spec, Connection connection) {
  std::vector<std::string> result = {"ssh", "-T"};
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
  };
  if (connection != Connection::shared) {
    settings.emplace_back("ControlPath=none");
  } else if (const auto directory = socket_directory(); !directory.empty()) {
    settings.emplace_back("ControlMaster=auto");
    settings.push_back("ControlPath=" + (directory / "%C").string());
    settings.push_back(std::string("ControlPersist=") + kConnectionPersistence);
  }

  for (auto& setting : settings) {
    result.emplace_back("-o");
    result.push_back(std::move(setting));
  }
  return result;
}

}  // namespace net
