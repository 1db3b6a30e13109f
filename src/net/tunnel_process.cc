// SPDX-License-Identifier: Apache-2.0
#include "net/tunnel_process.h"

#include "base/log.h"
#include "base/process.h"
#include "base/redact.h"
#include "base/wait.h"
#include "net/socket.h"
#include "net/ssh_command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <utility>

#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

namespace net {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr base::nanoseconds kFirstStartTimeout = std::chrono::seconds(15);  // ssh times out at 10s
constexpr base::nanoseconds kRestartTimeout = std::chrono::seconds(2);
constexpr base::nanoseconds kStartPollInterval = std::chrono::milliseconds(10);
constexpr base::nanoseconds kRestartDelay = std::chrono::seconds(1);
// Hosts may ban a client after repeated authentication failures.
constexpr base::nanoseconds kRestartDelayAfterDenial = std::chrono::seconds(30);

// Runs a command with a background watcher. When natsctl closes stdin, the watcher removes the
// socket ($0) and kills the process group.
constexpr const char* kWatchedCommand =
    R"(exec 3<&0; { cat <&3; rm -f "$0"; kill 0; } >/dev/null 2>&1 & exec "$@")";

}  // namespace

// stderr goes to a memfd, because an unread pipe would block the process.
TunnelProcess::TunnelProcess(Program program)
    : program_(std::move(program)), errors_(::memfd_create("errors", MFD_CLOEXEC)) {}

TunnelProcess::~TunnelProcess() {
  stop();
}

void TunnelProcess::stop() {
  if (!process_) return;
  ::kill(process_->pid, SIGKILL);
  while (::waitpid(process_->pid, nullptr, 0) < 0 && errno == EINTR) {
  }
  process_.reset();
}

Result<void> TunnelProcess::start() {
  socket_ = TRY(private_file("socket"));
  auto argv = program_.command(socket_);
  base::log::info("start {}", base::redacted_line(argv));
  argv.insert(argv.begin(), {"sh", "-c", kWatchedCommand, socket_.string()});
  output_.clear();
  errors_at_start_ = error_size();
  process_ = TRY(base::start_piped(argv, *errors_));
  return {};
}

Result<bool> TunnelProcess::is_ready() {
  const auto has_announced = [this] { return output_.contains(program_.ready); };
  if (process_ && base::reap(process_->pid)) {
    process_.reset();
    if (has_announced()) {
      ++interruptions_;
      base::log::info("{} exited", program_.name);
    } else {
      failure_ = program_.explain(errors_since(errors_at_start_));
      next_start_ = deadline_in(failure_->code == ErrorCode::invalid ? kRestartDelayAfterDenial
                                                                     : kRestartDelay);
    }
  }

  if (!process_ && failure_ && base::current_clock().now() < next_start_) return *failure_;
  if (!process_) TRY(start());

  std::array<char, 1024> buffer{};
  while (!has_announced()) {
    const auto count = ::read(*process_->output, buffer.data(), buffer.size());
    if (count <= 0) return false;
    output_.append(buffer.data(), static_cast<std::size_t>(count));
  }
  failure_.reset();
  return true;
}

Result<plan::fs::path> TunnelProcess::open() {
  std::unique_lock lock(mutex_);
  const auto now = base::current_clock().now();
  if (!first_start_) first_start_ = now;
  const bool is_first = !failure_ && interruptions_ == 0;
  const auto timeout = std::max<base::nanoseconds>(
      kRestartTimeout, is_first ? *first_start_ + kFirstStartTimeout - now : kRestartTimeout);
  lock.unlock();

  plan::fs::path socket;
  const auto poll = [&] {
    const std::lock_guard guard(mutex_);
    auto ready = is_ready();
    socket = socket_;
    return ready;
  };
  // Disable keep_alive, because renewing a lease may need this tunnel.
  if (TRY(base::wait_until(
          {"", timeout, kStartPollInterval}, poll, {.stop = base::wait_context().stop})))
    return socket;
  lock.lock();
  return failure_.value_or(Error(ErrorCode::timeout, program_.name + " is not responding"));
}

std::size_t TunnelProcess::error_size() const {
  struct stat status{};

  ::fstat(*errors_, &status);
  return static_cast<std::size_t>(status.st_size);
}

std::string TunnelProcess::errors_since(std::size_t size) const {
  std::string text(error_size() - size, '\0');
  const auto count = ::pread(*errors_, text.data(), text.size(), static_cast<off_t>(size));
  text.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
  return text;
}

int TunnelProcess::interruptions() const {
  const std::lock_guard guard(mutex_);
  return interruptions_;
}

}  // namespace net
