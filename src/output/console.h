// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "output/terminal.h"
#include "run/exit_code.h"

#include <cstdio>
#include <functional>
#include <optional>
#include <string>

// Interface to stdin, stdout and stderr, which tests can replace.
namespace output {

class Console {
 public:
  virtual ~Console() = default;

  virtual std::FILE* out() = 0;
  virtual std::FILE* errors() = 0;
  virtual bool is_interactive() = 0;
  // Waits for the answer to a prompt. Returns nullopt after Ctrl-C or Ctrl-D.
  virtual std::optional<std::string> read_reply() = 0;
};

// Returns the process's console, or the injected replacement (base/injected.h).
Console& console();

// The output formats that --output can select.
enum class Output { text, jsonl, json };

// print_line() writes a line to stdout, print_error() writes a line to stderr, and print() writes
// to stdout without adding a newline. All three escape terminal control characters.
void print_line(const std::string& line);
void print_error(const std::string& line);
void print(const std::string& text);

// Sets whether output may use color. Until this is called, print() escapes ANSI color codes like
// any other control characters. With a format for programs, errors are wrapped only on a terminal.
void begin_output(UseColor use, Output format = Output::text);

// Returns whether print() has been called.
bool has_printed();

// Returns whether stdin is a terminal, so that the operator can answer prompts.
bool can_ask();

// Prompts for confirmation. Returns 0 to continue, or an exit code. If the `rehearse` callback is
// set, the operator can answer `r` to run a rehearsal first. The prompt is then repeated, unless
// the callback returns a nonzero exit code. The callback may modify the question.
int ask_to_confirm(std::string question,
                   const std::function<int(std::string& question)>& rehearse = nullptr);

// Prints the error and returns `exit_code`.
int fail(const base::Error& error, int exit_code);

// Prints why a command is stopping, and returns the exit code for `reason`. For JSON formats, also
// writes {"reason", "exit_code", "text"} to stdout.
int fail(Output format, run::Reason reason, const std::string& text);

// While it exists, fail() with a reason prints nothing on this thread, and stores its arguments in
// `failure`. For a caller that makes the failure part of a larger result.
class FailureCapture {
 public:
  struct Failure {
    run::Reason reason;
    std::string text;
  };

  explicit FailureCapture(std::optional<Failure>& failure);
  ~FailureCapture();
  FailureCapture(const FailureCapture&) = delete;
  FailureCapture& operator=(const FailureCapture&) = delete;

 private:
  std::optional<Failure>* outer_;
};

// Returns `text` followed by the reason's ID in brackets, such as "[locked]", which users can look
// up in the manual.
std::string with_reason(const std::string& text, run::Reason reason);

// After Ctrl-C, prints that nothing was changed and returns the exit code; otherwise returns 0.
// Call this once a command has inspected the cluster and before it makes changes, because data from
// an interrupted inspection is incomplete and must not be used.
int fail_if_interrupted(Output format);

}  // namespace output
