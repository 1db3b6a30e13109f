// SPDX-License-Identifier: Apache-2.0
#include "cli/sudo_password.h"

#include "base/descriptor.h"
#include "base/printable.h"
#include "base/text_file.h"
#include "base/wait.h"
#include "output/console.h"
#include "platform/sudo.h"

#include <array>
#include <cstdio>
#include <string>
#include <utility>

#include <fcntl.h>
#include <fmt/core.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>

namespace cli {

namespace {

constexpr int kPasswordAttempts = 3;  // same as sudo

std::string without_line_end(const std::string& text) {
  return text.substr(0, text.find_first_of("\r\n"));
}

// One read() is enough, because a terminal in canonical mode delivers whole lines.
base::Result<std::string> read_typed_line(int terminal, const base::WaitContext& context) {
  constexpr int kMaxCancelDelayMillis = 50;
  const auto has_line = [&] {
    pollfd input{terminal, POLLIN, 0};
    return ::poll(&input, 1, kMaxCancelDelayMillis) > 0;
  };
  TRY(base::wait_until({.interval = {}}, has_line, context));
  std::array<char, 4096> line{};
  const auto count = ::read(terminal, line.data(), line.size());
  return without_line_end({line.data(), count > 0 ? static_cast<std::size_t>(count) : 0});
}

// Prompts on /dev/tty, because stdout and stderr may be redirected.
base::Result<std::string> ask_without_echo(const std::string& prompt,
                                           const base::WaitContext& context) {
  const base::Descriptor terminal(::open("/dev/tty", O_RDWR | O_CLOEXEC));
  termios before{};
  if (!terminal || ::tcgetattr(*terminal, &before) != 0)
    return base::Error(base::ErrorCode::io,
                       "cannot prompt for a password without a terminal; use --sudo-password-file");
  auto hidden = before;
  hidden.c_lflag = (hidden.c_lflag | ICANON) & ~static_cast<tcflag_t>(ECHO);
  ::tcsetattr(*terminal, TCSAFLUSH, &hidden);
  ::dprintf(*terminal, "%s", prompt.c_str());
  auto line = read_typed_line(*terminal, context);
  ::tcsetattr(*terminal, TCSAFLUSH, &before);
  ::dprintf(*terminal, "\n");
  return line;
}

}  // namespace

void provide_sudo_password(const std::filesystem::path& file) {
  const auto read = [file](const std::string& /*host*/) -> base::Result<std::string> {
    auto password = without_line_end(TRY(base::read_text_file(file, base::limits::kCredentials)));
    if (!password.empty()) return password;
    return base::Error(base::ErrorCode::invalid,
                       file.string() + ": the first line is empty; put the sudo password there");
  };
  const auto ask = [context = base::wait_context(),
                    is_first = true](const std::string& host) mutable {
    const auto* why = std::exchange(is_first, false) ? "" : "That password was not accepted. ";
    return ask_without_echo(fmt::format("{}Password for sudo on {}: ", why, base::printable(host)),
                            context);
  };
  if (!file.empty()) {
    platform::set_sudo_password_source({read});
  } else if (output::can_ask()) {
    platform::set_sudo_password_source({ask, kPasswordAttempts});
  }
}

}  // namespace cli
