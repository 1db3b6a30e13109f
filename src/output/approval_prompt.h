// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/event.h"

#include <functional>
#include <utility>

namespace output {

// Prompts for approval on stderr, and reads the answer from stdin without blocking. Does nothing
// unless stdin is a terminal and this process is in the foreground.
//
// Not thread-safe.
class ApprovalPrompt {
 public:
  // Creates a prompt that passes the operator's answer to `send`: ControlRequest::approve for yes,
  // or ControlRequest::pause for no.
  explicit ApprovalPrompt(std::function<void(run::ControlRequest)> send) : send_(std::move(send)) {}

  // Opens the prompt, discarding any input that was typed earlier.
  void open();

  // Closes the prompt, for example because the approval came from another terminal.
  void close();

  // Prints the prompt if necessary, and processes the answer if one was entered.
  void poll();

 private:
  std::function<void(run::ControlRequest)> send_;
  bool is_open_ = false;
  bool is_shown_ = false;
};

}  // namespace output
