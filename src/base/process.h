// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/units.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

// Runs child processes: commands to wait for, and detached servers. The only module that uses
// Boost.Process. A child inherits no descriptors, and no blocked or ignored signals.
//
// Thread-safe.
namespace base {

namespace fs = std::filesystem;

// The result of a command.
struct CommandResult {
  int status = 0;           // exit code, or 128 + the number of the terminating signal
  std::string output = {};  // stdout and stderr, interleaved; truncated after 1 MiB
  std::string errors = {};  // stderr, if `separate_stderr` is set

  bool ok() const { return status == 0; }
};

struct Command {
  std::vector<std::string> argv;  // path of the binary, or a name that is looked up in PATH
  nanoseconds timeout = std::chrono::seconds(30);
  // Added to the inherited environment.
  std::vector<std::pair<std::string, std::string>> environment = {};
  std::string input = {};        // text to send to stdin
  fs::path input_file = {};      // file to send to stdin instead of `input`
  std::uint64_t input_at = 0;    // offset at which to start reading `input_file`
  bool separate_stderr = false;  // returns stderr in CommandResult::errors
  // If true, Executor::run() runs the command with the same environment and working directory as
  // the NATS server.
  bool as_server = false;
  std::string progress = {};   // shown while the command runs; see Wait::progress
  std::string logged_as = {};  // logged instead of the command line; must not contain secrets
};

// Runs a command and waits for it to exit. stdin is empty unless specified. On timeout, kills the
// command's process group and returns ErrorCode::timeout, without quoting the output. Returns
// ErrorCode::not_found if the binary does not exist. Canceling the thread's WaitContext also kills
// the process group, and returns ErrorCode::canceled.
Result<CommandResult> run_command(const Command& command);

// Interface for replacing run_command() in tests (injected.h).
class Commands {
 public:
  virtual ~Commands() = default;
  virtual Result<CommandResult> run(const Command& command) = 0;
};

// Runs a program such as an editor on natsctl's own terminal, without a time limit. Returns whether
// it exited with status 0.
Result<bool> run_interactively(const std::vector<std::string>& argv);

struct Detached {
  std::vector<std::string> argv;  // absolute path of the binary, and arguments
  fs::path log;                   // receives stdout and stderr, appended
  fs::path directory;             // working directory; inherited if empty
  std::optional<std::vector<std::string>> environment;  // "NAME=value"; inherited if unset
};

// Starts a process that can outlive natsctl, and returns its PID. The process has its own session,
// an empty stdin and no inherited descriptors. If it exits while natsctl is running, it remains a
// zombie until reaped.
Result<int> start_detached(const Detached& server);

// A child process tied to the lifetime of this object. The command must exit when its stdin is
// closed, as `cat` does, so that the child also stops if natsctl is killed.
class ScopedProcess {
 public:
  // Starts the command and waits until it prints a line containing `marker`. Earlier output, such
  // as a shell banner, is ignored. Returns ErrorCode::io with the command's stderr if it exits
  // first, or ErrorCode::timeout.
  static Result<std::unique_ptr<ScopedProcess>> start(const std::vector<std::string>& argv,
                                                      const std::string& marker,
                                                      nanoseconds timeout);
  ~ScopedProcess();
  ScopedProcess(const ScopedProcess&) = delete;
  ScopedProcess& operator=(const ScopedProcess&) = delete;

  // Returns the text that the command printed after the `marker` passed to start().
  const std::string& answer() const { return answer_; }

  bool is_alive();

 private:
  ScopedProcess(int pid, int input, int output) : pid_(pid), input_(input), output_(output) {}

  int pid_;  // 0 after the process has been reaped
  int input_;
  int output_;
  std::string answer_;
};

// Reaps a child process if it has exited, and returns true in that case.
bool reap(int pid);

// Reaps exited processes that were started by start_detached(), and no other children. Thread-safe.
void reap_detached();

}  // namespace base
