// SPDX-License-Identifier: Apache-2.0
#include "platform/host_access.h"

namespace platform {

base::Result<base::WallTime> HostAccess::change_time(const plan::fs::path& file) {
  return base::Error(base::ErrorCode::io,
                     file.string() + ": cannot determine when the file last changed");
}

}  // namespace platform
