// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace actions {

// Whether and how an application reconnected after the test-reconnect action disconnected it.
struct ReconnectVerdict {
  std::string result;  // "ok", "slow", "same-server", "no-reconnect" or "not-tested"
  std::string detail;

  bool passed() const { return result == "ok"; }
};

}  // namespace actions
