// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/exit_code.h"

#include <string>
#include <vector>

namespace controller {

// What a natsctl with `--output jsonl` has said so far. Pure.
struct RunOutput {
  std::string run = {};     // its ID; empty: it has not got beyond the checks
  std::string member = {};  // whose turn it is
  bool is_ready_for_eviction = false;
  bool awaits_next_eviction = false;  // it has verified its member, and only delays the cleanup
  run::Reason reason = run::Reason::internal_error;  // until it says another one
  std::string text = "natsctl has ended without a result; the log of the controller has the cause.";
  std::vector<std::string> risks = {};  // accepting these entries would let it go on

  // Takes the next line. Returns what the log should say about it, which may be nothing.
  std::string add(const std::string& line);
};

}  // namespace controller
