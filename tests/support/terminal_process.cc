// SPDX-License-Identifier: Apache-2.0
#include "tests/support/terminal_process.h"

#include "tests/support/eventually.h"

#include <array>
#include <csignal>
#include <stdexcept>

#include <fcntl.h>
#include <pty.h>
#include <sys/wait.h>
#include <unistd.h>

namespace support {

TerminalProcess::TerminalProcess(std::vector<std::string> command) {
  command.insert(command.begin(), {"/usr/bin/env", "TERM=xterm", "NO_COLOR=1"});
  std::vector<char*> arguments;
  for (auto& word : command)
    arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const winsize size{.ws_row = 24, .ws_col = 80, .ws_xpixel = 0, .ws_ypixel = 0};
  int terminal = -1;
  pid_ = ::forkpty(&terminal, nullptr, nullptr, &size);
  if (pid_ < 0) throw std::runtime_error("cannot create a pseudo-terminal");
  if (pid_ == 0) {
    ::execv(arguments[0], arguments.data());
    ::_exit(127);
  }
  terminal_ = base::Descriptor(terminal);
  ::fcntl(terminal, F_SETFD, FD_CLOEXEC);
  ::fcntl(terminal, F_SETFL, O_NONBLOCK);
}

TerminalProcess::~TerminalProcess() {
  if (has_exited()) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
}

void TerminalProcess::type(const std::string& keys) const {
  if (::write(*terminal_, keys.data(), keys.size()) < 0)
    throw std::runtime_error("the terminal is closed");
}

void TerminalProcess::signal(int number) const {
  if (!exit_code_) ::kill(pid_, number);
}

const std::string& TerminalProcess::output() {
  std::array<char, 4096> buffer{};
  for (ssize_t size = 0; (size = ::read(*terminal_, buffer.data(), buffer.size())) > 0;)
    output_.append(buffer.data(), static_cast<std::size_t>(size));
  std::erase(output_, '\r');
  return output_;
}

void TerminalProcess::expect(const std::string& text, std::size_t from) {
  constexpr auto kMaxSilence = std::chrono::minutes(3);
  const auto is_shown = [&] { return output().find(text, from) != std::string::npos; };
  const auto fail = [&](const std::string& cause) {
    return std::runtime_error(cause + " without '" + text + "':\n" + output_);
  };
  while (!has_exited() && !is_shown()) {
    const auto size = output_.size();
    try {
      eventually(
          "it prints more", [&] { return has_exited() || output().size() > size; }, kMaxSilence);
    } catch (const std::runtime_error&) {
      throw fail("silent");
    }
  }
  if (!is_shown()) throw fail("exited");
}

int TerminalProcess::wait() {
  eventually(
      "the program exits",
      [&] {
        output();  // a full terminal would block it
        return has_exited();
      },
      std::chrono::seconds(220));
  return *exit_code_;
}

bool TerminalProcess::has_exited() {
  int status = 0;
  if (!exit_code_ && ::waitpid(pid_, &status, WNOHANG) == pid_)
    exit_code_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  return exit_code_.has_value();
}

}  // namespace support
