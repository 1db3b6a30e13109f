// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/exit_code.h"

#include <string>

namespace support {

// Returns whether a natsctl process has exited with the code of this reason, and has named the
// reason in its text output. `result` has the members `exit_code` and `text`.
template <class CommandOutput>
bool ended_with(const CommandOutput& result, run::Reason reason) {
  const auto id = "[" + std::string(id_of(reason)) + "]";
  return result.exit_code == exit_code_of(reason) && result.text.find(id) != std::string::npos;
}

}  // namespace support
