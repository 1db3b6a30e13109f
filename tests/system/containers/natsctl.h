// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <filesystem>
#include <string>
#include <vector>

#include <sys/types.h>

namespace containers {

// Runs the natsctl binary with its own state directory. The destructor stops what is still running.
class Natsctl {
 public:
  struct CommandOutput {
    int exit_code = -1;  // 128 + the signal that ended it
    std::string text;    // stdout and stderr

    bool has(const std::string& part) const { return text.find(part) != std::string::npos; }
  };

  Natsctl() = default;
  ~Natsctl();
  Natsctl(const Natsctl&) = delete;
  Natsctl& operator=(const Natsctl&) = delete;

  // From now on, commands run as the user nobody, in dir() as the home directory. That user gets the
  // files that are there, and may open this socket of an engine, but has no other rights.
  void become_ordinary_user(const std::filesystem::path& socket);

  CommandOutput run_other(std::vector<std::string> argv);    // a program other than natsctl
  CommandOutput run(const std::vector<std::string>& words);  // waits for its exit

  // Runs a script with `bash -e` and natsctl in the PATH, and requires that it succeeds.
  void run_script(const std::string& script);

  // Runs it until this record of its journal kills it (tests/system/e2e/preload/kill_at.cc).
  void run_until(const std::string& record, const std::vector<std::string>& words);

  void start(const std::vector<std::string>& words);
  void kill();  // as kill -9 does
  CommandOutput wait();
  std::string output() const;  // of the last command, so far

  const support::TempDir& dir() const { return dir_; }

 private:
  std::vector<std::string> command(const std::vector<std::string>& words) const;
  void start_program(std::vector<std::string> argv);

  std::string program_ = support::in_build("natsctl");
  std::vector<std::string> as_user_;  // the prefix of each command
  support::TempDir dir_;
  pid_t pid_ = 0;
};

}  // namespace containers
