// SPDX-License-Identifier: Apache-2.0
#include "net/ssh_socket.h"

#include "base/shell.h"
#include "base/wait.h"
#include "net/ssh_command.h"
#include "net/ssh_timeouts.h"
#include "net/transport.h"

#include <map>
#include <tuple>

#include <fmt/core.h>
#include <unistd.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kOpenTimeout = std::chrono::minutes(1);
// Separates the response from any earlier output of the login shell.
constexpr const char* kSocketMarker = "natsctl-socket";

plan::fs::path path_or_none(const Result<plan::fs::path>& path) {
  return path ? *path : plan::fs::path();
}

// Returns the command for the remote host: reports whether the destination is accessible, and waits
// for the end of stdin.
std::string remote_command(const std::string& destination) {
  const auto socket = base::shell_word(destination);
  return fmt::format(
      "if [ ! -S {0} ]; then echo {1} missing; elif [ ! -w {0} ]; then echo {1} locked; else echo "
      "{1} open; exec cat >/dev/null; fi",
      socket,
      kSocketMarker);
}

}  // namespace

std::shared_ptr<SshSocket> SshSocket::to(const plan::ExecutorSpec& spec,
                                         const std::string& destination) {
  static std::mutex mutex;
  static std::map<std::tuple<std::string, plan::fs::path, std::string>, std::weak_ptr<SshSocket>>
      sockets;
  const std::lock_guard guard(mutex);
  auto& entry = sockets[{spec.host, spec.ssh_config, destination}];
  auto socket = entry.lock();
  if (!socket) entry = socket = std::make_shared<SshSocket>(spec, destination);
  return socket;
}

SshSocket::SshSocket(plan::ExecutorSpec spec, std::string destination)
    : spec_(std::move(spec)),
      destination_(std::move(destination)),
      local_path_(path_or_none(private_file("socket"))) {}

SshSocket::~SshSocket() {
  ssh_.reset();
  std::error_code ignored;
  plan::fs::remove(local_path_, ignored);
}

Result<void> SshSocket::open() {
  const std::lock_guard guard(mutex_);
  if (ssh_ && ssh_->is_alive()) return {};
  ssh_.reset();
  if (local_path_.empty()) TRY(private_file("socket"));  // reports why there is no path

  const auto forward = local_path_.string() + ":" + destination_;
  const auto argv = ssh_command(spec_,
                                Connection::tunnel,
                                base::shell_line({"sh", "-c", remote_command(destination_)}),
                                {"-o", "StreamLocalBindUnlink=yes", "-L", forward});

  // Disable keep_alive, because renewing a lease may need this socket, whose mutex is held here.
  const base::WaitScope scope({.stop = base::wait_context().stop});
  TRY(probe_after_ssh_timeout(spec_));
  auto started = base::ScopedProcess::start(argv, kSocketMarker, kOpenTimeout);
  if (!started) {
    if (started.error().code != ErrorCode::io) return std::move(started).error().in(spec_.host);
    record_ssh_failure(spec_.host, started.error().what);
    return ssh_error(spec_.host, started.error().what);
  }

  const auto& state = (*started)->answer();
  if (state == "open") {
    // ssh listens before it starts the command.
    if (std::error_code ignored; !plan::fs::is_socket(local_path_, ignored)) {
      return Error(ErrorCode::io,
                   fmt::format("{}: ssh cannot listen on {}; set XDG_RUNTIME_DIR to a directory "
                               "with a short path",
                               spec_.host,
                               local_path_.string()));
    }
    ssh_ = *std::move(started);
    return {};
  }

  if (state == "missing") {
    return Error(
        ErrorCode::refused,
        fmt::format(
            "{}: {} not found; start the container runtime on that host, or set executor.socket",
            spec_.host,
            destination_));
  }
  const bool is_podman_socket = destination_.contains("podman");
  return Error(
      ErrorCode::refused,
      fmt::format("{}: {}: access denied; {}",
                  spec_.host,
                  destination_,
                  is_podman_socket
                      ? "connect as the user who owns the containers (host: USER@HOST)"
                      : "run `usermod -aG docker USER` as root on that host, then log in again"));
}

}  // namespace net
