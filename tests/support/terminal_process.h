// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"

#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

namespace support {

// A program on a pseudo-terminal of 80 x 24, as an operator runs it. The destructor kills it.
class TerminalProcess {
 public:
  explicit TerminalProcess(std::vector<std::string> command);
  ~TerminalProcess();
  TerminalProcess(const TerminalProcess&) = delete;
  TerminalProcess& operator=(const TerminalProcess&) = delete;

  // Presses keys. "\x03" is Ctrl-C.
  void type(const std::string& keys) const;

  void signal(int number) const;

  // Returns all that the program has printed, without carriage returns.
  const std::string& output();

  // Waits until the output contains the text, at `from` or later. Throws with the output if the program
  // exits before that, or prints nothing for three minutes.
  void expect(const std::string& text, std::size_t from = 0);

  // Waits for the exit code; 128 + the signal's number if the program was killed.
  int wait();

 private:
  bool has_exited();

  base::Descriptor terminal_;
  pid_t pid_ = 0;
  std::string output_;
  std::optional<int> exit_code_;
};

}  // namespace support
