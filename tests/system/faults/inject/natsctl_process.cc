// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/natsctl_process.h"

#include "base/shell.h"
#include "tests/project_paths.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <stdexcept>

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>

namespace faults {

base::Result<NatsctlProcess> NatsctlProcess::start(const std::string& command,
                                                   const std::filesystem::path& bin_directory,
                                                   const std::filesystem::path& log) {
  const base::Descriptor errors(
      ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  // The shell itself must not load the library. Without $COLUMNS, natsctl wraps no line.
  const auto script =
      "unset COLUMNS; export PATH=" + base::shell_word(bin_directory) + ":\"$PATH\" LD_PRELOAD=" +
      base::shell_word(support::in_build("tests/system/faults/announce_records.so")) + "; exec " +
      command;
  return NatsctlProcess(TRY(base::start_piped({"sh", "-c", script}, errors.get())));
}

NatsctlProcess::NatsctlProcess(NatsctlProcess&& other) noexcept
    : process_(std::exchange(other.process_, base::PipedProcess())),
      output_(std::move(other.output_)),
      exit_code_(other.exit_code_) {}

NatsctlProcess::~NatsctlProcess() {
  kill();
}

std::optional<JournalRecord> NatsctlProcess::next_record(base::milliseconds timeout) {
  if (auto record = take_record()) return record;
  pollfd watched{process_.output.get(), POLLIN, 0};
  if (::poll(&watched, 1, static_cast<int>(timeout.count())) <= 0) return std::nullopt;
  std::array<char, 64 * 1024> buffer{};
  const ssize_t size = ::read(process_.output.get(), buffer.data(), buffer.size());
  if (size > 0) output_.append(buffer.data(), static_cast<std::size_t>(size));
  return take_record();
}

std::optional<JournalRecord> NatsctlProcess::take_record() {
  const auto end = output_.find('\n');
  if (end == std::string::npos) return std::nullopt;
  const auto line = output_.substr(0, end);
  output_.erase(0, end + 1);
  const auto json = base::Json::parse(std::string_view(line).substr(line.find(' ') + 1));
  const auto event = json ? run::event_from_json(*json) : base::Error(json.error());
  if (!event) throw std::runtime_error("not a journal record: " + line);
  return JournalRecord{.event = *event, .is_synced = line.starts_with("synced ")};
}

void NatsctlProcess::acknowledge() const {
  // A natsctl that has exited needs no acknowledgment; SIGPIPE would end this process.
  sigset_t broken_pipe;
  sigemptyset(&broken_pipe);
  sigaddset(&broken_pipe, SIGPIPE);
  ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
  static_cast<void>(::write(process_.input.get(), "\n", 1));
}

std::optional<int> NatsctlProcess::exit_code() {
  int status = 0;
  if (!exit_code_ && process_.pid != 0 && ::waitpid(process_.pid, &status, WNOHANG) == process_.pid)
    exit_code_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return exit_code_;
}

void NatsctlProcess::kill() {
  if (process_.pid == 0 || exit_code()) return;
  ::kill(process_.pid, SIGKILL);
  int status = 0;
  while (::waitpid(process_.pid, &status, 0) < 0 && errno == EINTR) {
  }
  exit_code_ = 128 + SIGKILL;
}

}  // namespace faults
