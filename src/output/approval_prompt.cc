// SPDX-License-Identifier: Apache-2.0
#include "output/approval_prompt.h"

#include "base/text.h"
#include "output/console.h"

#include <array>
#include <cstdio>
#include <string_view>

#include <poll.h>
#include <termios.h>
#include <unistd.h>

namespace output {

namespace {

// Returns whether natsctl is the foreground job. A background job that reads from the terminal is
// suspended, and its leases would expire.
bool owns_terminal() {
  const auto foreground = ::tcgetpgrp(STDIN_FILENO);
  return can_ask() && (foreground < 0 || foreground == ::getpgrp());
}

}  // namespace

void ApprovalPrompt::open() {
  is_open_ = true;
  if (owns_terminal()) ::tcflush(STDIN_FILENO, TCIFLUSH);
}

void ApprovalPrompt::close() {
  if (is_shown_) std::fputs("\n", stderr);
  is_open_ = false;
  is_shown_ = false;
}

void ApprovalPrompt::poll() {
  if (!is_open_ || !owns_terminal()) return;
  if (!std::exchange(is_shown_, true)) std::fputs("Continue? (n pauses the run) [y/n] ", stderr);
  pollfd input{STDIN_FILENO, POLLIN, 0};
  if (::poll(&input, 1, 0) <= 0) return;
  std::array<char, 256> line{};
  const auto size = ::read(STDIN_FILENO, line.data(), line.size());
  if (size <= 0) return close();  // Ctrl-D: wait for approval from another process
  is_shown_ = false;
  const auto reply = base::lower(base::trim({line.data(), static_cast<std::size_t>(size)}));
  const bool is_yes = reply == "y" || reply == "yes";
  if (!is_yes && reply != "n" && reply != "no") return;
  is_open_ = false;
  send_(is_yes ? run::ControlRequest::approve : run::ControlRequest::pause);
}

}  // namespace output
