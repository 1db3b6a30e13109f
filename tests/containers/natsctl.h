// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/temp_dir.h"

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

  CommandOutput run(const std::vector<std::string>& words);  // waits for its exit

  void start(const std::vector<std::string>& words);
  void kill();  // as kill -9 does
  CommandOutput wait();

  const support::TempDir& dir() const { return dir_; }

 private:
  support::TempDir dir_;
  pid_t pid_ = 0;
};

}  // namespace containers
