// SPDX-License-Identifier: Apache-2.0
#include "output/console.h"

#include "base/injected.h"
#include "base/json.h"
#include "base/printable.h"
#include "base/wait.h"

#include <atomic>
#include <cstdio>
#include <iostream>
#include <limits>
#include <optional>
#include <utility>

#include <poll.h>
#include <termios.h>
#include <unistd.h>

namespace output {

namespace {

std::atomic<bool> has_called_print = false;
std::atomic<bool> stdout_has_color = false;
std::atomic<bool> wraps_errors = true;
thread_local std::optional<FailureCapture::Failure>* captured_failure = nullptr;

class ProcessConsole final : public Console {
 public:
  std::FILE* out() override { return stdout; }

  std::FILE* errors() override { return stderr; }

  bool is_interactive() override { return ::isatty(STDIN_FILENO) == 1; }

  std::optional<std::string> read_reply() override {
    constexpr int kMaxCancelDelayMillis = 50;
    // A terminal delivers only whole lines.
    const auto has_line = [] {
      pollfd input{STDIN_FILENO, POLLIN, 0};
      return ::poll(&input, 1, kMaxCancelDelayMillis) > 0;
    };
    std::string reply;
    if (!base::wait_until({.interval = {}}, has_line) || !std::getline(std::cin, reply))
      return std::nullopt;
    return reply;
  }
};

}  // namespace

Console& console() {
  static ProcessConsole of_process;
  auto* injected = base::Injected<Console>::get();
  return injected != nullptr ? *injected : of_process;
}

void begin_output(UseColor use, Output format) {
  wraps_errors = format == Output::text || ::isatty(::fileno(console().errors())) == 1;
  has_called_print = false;
  stdout_has_color = Terminal::of_stdout(use).color;
}

bool has_printed() {
  return has_called_print;
}

void print_line(const std::string& line) {
  print(line + "\n");
}

void print(const std::string& text) {
  has_called_print = true;
  const auto shown = Terminal{.color = stdout_has_color}.escape(text);
  std::fwrite(shown.data(), 1, shown.size(), console().out());
  std::fflush(console().out());
}

void print_error(const std::string& line) {
  const auto text =
      wrap("natsctl: " + base::printable(line),
           wraps_errors ? width_of(::fileno(console().errors())) : std::numeric_limits<int>::max());
  std::fflush(console().out());  // keeps the order of stdout and stderr when both go to one file
  std::fwrite(text.data(), 1, text.size(), console().errors());
}

bool can_ask() {
  return console().is_interactive();
}

int ask_to_confirm(std::string question,
                   const std::function<int(std::string& question)>& rehearse) {
  if (!can_ask()) {
    print_error("cannot ask for confirmation without a terminal; pass --yes or --dry-run");
    return run::kUsageError;
  }

  const auto ask = [&] {
    print(question + (rehearse ? " [y/N/r] " : " [y/N] "));
    return console().read_reply();
  };
  auto reply = ask();
  while (rehearse && (reply == "r" || reply == "R")) {
    if (const int exit_code = rehearse(question)) return exit_code;
    ::tcflush(STDIN_FILENO, TCIFLUSH);  // discard input typed during the rehearsal
    reply = ask();
  }

  if (!reply) print("\n");
  if (reply == "y" || reply == "Y" || reply == "yes") return run::kSuccess;
  print_line(with_reason("nothing was changed", run::Reason::declined));
  return run::kRefused;
}

int fail(const base::Error& error, int exit_code) {
  print_error(error.what);
  return exit_code;
}

FailureCapture::FailureCapture(std::optional<Failure>& failure)
    : outer_(std::exchange(captured_failure, &failure)) {}

FailureCapture::~FailureCapture() {
  captured_failure = outer_;
}

int fail(Output format, run::Reason reason, const std::string& text) {
  const int exit_code = exit_code_of(reason);
  if (captured_failure != nullptr) {
    *captured_failure = {reason, text};
    return exit_code;
  }
  print_error(with_reason(text, reason));
  const auto json =
      base::Json::object({{"reason", id_of(reason)}, {"exit_code", exit_code}, {"text", text}});
  if (format != Output::text) print_line(format == Output::json ? json.dump_pretty() : json.dump());
  return exit_code;
}

int fail_if_interrupted(Output format) {
  if (base::check_canceled()) return run::kSuccess;
  return fail(format, run::Reason::interrupted, "stopped; nothing was changed");
}

std::string with_reason(const std::string& text, run::Reason reason) {
  // A command on the last line must remain fit for copying.
  const auto last = text.rfind('\n');
  const bool ends_with_command = last != std::string::npos && text.rfind("\n  natsctl ") == last;
  return std::string(text).insert(ends_with_command ? last : text.size(),
                                  " [" + std::string(id_of(reason)) + "]");
}

}  // namespace output
