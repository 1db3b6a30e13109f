// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/event.h"

#include <functional>
#include <utility>

namespace output {

// Asks for an approval on stderr, and reads the answer from stdin without blocking. It does nothing
// unless stdin is a terminal that has this process in the foreground.
//
// Not thread-safe.
class ApprovalPrompt {
 public:
  // `send` gets ControlRequest::approve for a yes, and ControlRequest::pause for a no.
  explicit ApprovalPrompt(std::function<void(run::ControlRequest)> send) : send_(std::move(send)) {}

  // Begins a question. Keys that were pressed before do not answer it.
  void open();

  // Ends the question, for example because it was answered elsewhere.
  void close();

  // Prints the prompt, or takes a line that was typed.
  void poll();

 private:
  std::function<void(run::ControlRequest)> send_;
  bool is_open_ = false;
  bool is_shown_ = false;
};

}  // namespace output
