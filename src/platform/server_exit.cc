// SPDX-License-Identifier: Apache-2.0
#include "platform/server_exit.h"

namespace platform {

std::string describe(const ServerExit& exit) {
  const auto status = exit.status.empty() ? "" : " (" + exit.status + ")";
  switch (exit.cause) {
    case ExitCause::unknown:
      return "exited" + status;
    case ExitCause::crash:
      return "crashed" + status;
    case ExitCause::shutdown:
      return "was shut down";
    case ExitCause::eviction:
      return "was evicted or deleted";
    case ExitCause::host_reboot:
      return "went down with its host";
  }
  return {};
}

}  // namespace platform
