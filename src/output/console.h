// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "output/terminal.h"
#include "run/exit_code.h"

#include <cstdio>
#include <functional>
#include <optional>
#include <string>

// The standard streams of natsctl.
namespace output {

class Console {
 public:
  virtual ~Console() = default;

  virtual std::FILE* out() = 0;
  virtual std::FILE* errors() = 0;
  virtual bool is_interactive() = 0;
  // Waits for the answer to a prompt. Returns nothing after Ctrl-C or Ctrl-D.
  virtual std::optional<std::string> read_reply() = 0;
};

// Returns the console of the process, unless another one is injected (base/injected.h).
Console& console();

// The formats of --output.
enum class Output { text, jsonl, json };

// Write one line to stdout or stderr; print() adds no newline. Terminal control characters are
// escaped.
void print_line(const std::string& line);
void print_error(const std::string& line);
void print(const std::string& text);

// Begins the output of a command. Until this is called, print() escapes colors.
void begin_output(UseColor use);

// Returns whether print() has been called.
bool has_printed();

// Returns whether stdin is a terminal, at which an operator can answer.
bool can_ask();

// Prompts on the terminal. Returns 0 to continue, otherwise the exit code. With `rehearse`, the answer `r`
// calls that. Unless it returns an exit code, the question is repeated, as `rehearse` has left it.
int ask_to_confirm(std::string question,
                   const std::function<int(std::string& question)>& rehearse = nullptr);

// Prints the error and returns `exit_code`.
int fail(const base::Error& error, int exit_code);

// Prints why a command ends, and returns the exit code of the reason. If the format is not text, it
// also writes {"reason", "exit_code", "text"} to stdout.
int fail(Output format, run::Reason reason, const std::string& text);

// Returns "the text [locked]". The manual explains each ID.
std::string with_reason(const std::string& text, run::Reason reason);

// For a command that has only read so far. After Ctrl-C, what it has read is incomplete and must not
// be used. Then this says so and returns the exit code. Otherwise it returns 0.
int fail_if_interrupted(Output format);

}  // namespace output
