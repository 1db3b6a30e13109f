// SPDX-License-Identifier: Apache-2.0
#include "net/remote_shell.h"

#include "base/base64.h"
#include "base/box.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "net/blocked_pipe_signal.h"
#include "net/socket.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <sys/wait.h>

namespace net {

namespace {

constexpr std::size_t kMinScriptBytes = 8 * 1024;
constexpr std::size_t kMaxShellOutput = 1024 * 1024;  // same limit as base::run_command()
constexpr std::size_t kMarkerBytes = 18;
constexpr int kShellPollMillis = 50;

// Runs command {1}, whose input {0} supplies, and appends marker {2} and the exit status to its
// stdout. Both streams end with the marker and a period once cat has read them to their end, so that
// nothing can write into a later response. The outer braces prevent a truncated request from running
// partially.
constexpr auto kShellRequest = R"sh({{
{{ {{ {0} (exec {1}) 3>&-; echo "={2}$?"; }} 2>&1 >&3 | cat >&2; }} 3>&1 </dev/null | cat
echo "={2}." >&2; echo "={2}."
}}
)sh";

// The stdout or stderr of one command.
struct MarkedOutput {
  int pipe;  // -1 after EOF
  std::string text = {};
  std::optional<int> status = {};

  void read(const std::string& marker) {
    constexpr std::size_t kTailBytes = 256;  // may hold the beginning of the marker
    std::array<char, 64 * 1024> buffer{};
    const auto count = ::read(pipe, buffer.data(), buffer.size());
    if (count == 0) pipe = -1;
    if (count <= 0) return;

    if (text.size() > kMaxShellOutput + kTailBytes)
      text.erase(kMaxShellOutput, text.size() - kMaxShellOutput - kTailBytes);
    text.append(buffer.data(), static_cast<std::size_t>(count));

    const auto end = text.find("=" + marker + ".\n");
    if (end == std::string::npos) return;
    text.resize(end);
    status = EXIT_FAILURE;
    if (const auto at = text.find("=" + marker); at != std::string::npos) {
      const auto line = text.substr(at, text.find('\n', at) - at);
      const auto number = base::parse_int(line.substr(1 + marker.size()));
      if (number) status = static_cast<int>(*number);
      text.erase(at, line.size() + 1);
    }
    text.resize(std::min(text.size(), kMaxShellOutput));
    pipe = -1;
  }
};

}  // namespace

base::Result<std::unique_ptr<RemoteShell>> RemoteShell::start(
    const std::vector<std::string>& argv) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0)
    return base::Error(base::ErrorCode::io, "cannot create a pipe: " + base::reason_of(errno));
  base::Descriptor errors(ends[0]);
  const base::Descriptor childs_end(ends[1]);
  auto process = TRY(base::start_piped(argv, *childs_end));
  return std::unique_ptr<RemoteShell>(new RemoteShell(std::move(process), std::move(errors)));
}

RemoteShell::RemoteShell(base::PipedProcess process, base::Descriptor errors)
    : process_(std::move(process)), errors_(std::move(errors)) {
  ::fcntl(*process_.input, F_SETFL, O_NONBLOCK);
  ::fcntl(*errors_, F_SETFL, O_NONBLOCK);
}

RemoteShell::~RemoteShell() {
  if (process_.pid == 0) return;
  // Kill the whole process group only if a command is unfinished, because the group may contain the
  // ProxyCommand of a shared connection.
  ::kill(is_complete_ ? process_.pid : -process_.pid, SIGKILL);
  while (::waitpid(process_.pid, nullptr, 0) < 0 && errno == EINTR) {
  }
}

bool RemoteShell::can_run(const base::Command& command) {
  return command.input_file.empty() && command.environment.empty() && !command.input.contains('\0');
}

bool RemoteShell::is_ready() const {
  return is_complete_ && !wait_for_socket(*process_.output, POLLIN, deadline_in({}));
}

std::string RemoteShell::request_for(const base::Command& command, const std::string& marker) {
  std::string assignment;
  const auto script = std::ranges::find_if(
      command.argv, [](const auto& word) { return word.size() >= kMinScriptBytes; });
  if (script != command.argv.end() && *script != script_) {
    script_ = *script;
    assignment = "natsctl_script=" + base::shell_word(script_) + "\n";
  }
  std::vector<std::string> words;
  for (const auto& word : command.argv)
    words.push_back(!word.empty() && word == script_ ? "\"$natsctl_script\""
                                                     : base::shell_word(word));
  const auto input =
      command.input.empty() ? "" : "printf %s " + base::shell_word(command.input) + " 2>&- |";
  return assignment + fmt::format(kShellRequest, input, base::join(words, " "), marker);
}

base::Result<base::CommandResult> RemoteShell::run(const base::Command& command) {
  const auto marker = base::to_base64url(base::random_bytes(kMarkerBytes));
  auto unsent = request_for(command, marker);
  MarkedOutput output{*process_.output};
  MarkedOutput errors{*errors_};
  int status = 0;
  is_complete_ = false;

  const auto has_ended = [&] {
    std::array<pollfd, 3> pipes{{{unsent.empty() ? -1 : *process_.input, POLLOUT, 0},
                                 {output.pipe, POLLIN, 0},
                                 {errors.pipe, POLLIN, 0}}};
    ::poll(pipes.data(), pipes.size(), kShellPollMillis);
    if (pipes[0].revents != 0) {
      const BlockedPipeSignal no_signal;
      const auto count = ::write(*process_.input, unsent.data(), unsent.size());
      if (count > 0) unsent.erase(0, static_cast<std::size_t>(count));
      if (count < 0 && errno == EPIPE) unsent.clear();
    }
    if (::waitpid(process_.pid, &status, WNOHANG) != 0) process_.pid = 0;
    output.read(marker);
    errors.read(marker);
    return process_.pid == 0 || (output.status && errors.status);
  };

  if (!TRY(base::wait_until({command.progress, command.timeout, {}}, has_ended))) {
    // The output is not quoted, because it may contain secrets.
    return base::Error(base::ErrorCode::timeout,
                       "timed out after " + base::format_duration(command.timeout));
  }

  is_complete_ = process_.pid != 0;
  // An early exit of the shell is always a failure. ssh reports a lost connection as 255.
  constexpr int kLost = 255;
  status = WIFEXITED(status) && WEXITSTATUS(status) != 0 ? WEXITSTATUS(status) : kLost;
  return base::CommandResult{
      output.status.value_or(status), std::move(output.text), std::move(errors.text)};
}

}  // namespace net
