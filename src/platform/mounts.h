// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"

#include <filesystem>
#include <optional>

namespace platform {

struct MountedPath {
  const base::Json* mount;
  std::filesystem::path below;  // relative to the mount point; "." for the mount point itself
};

// Returns the most specific of a container's `mounts` that contains `path`. `mount_point` is the key that
// holds a mount's path in the container. The result points into `mounts`.
std::optional<MountedPath> find_innermost_mount(const base::Json& mounts,
                                                const char* mount_point,
                                                const std::filesystem::path& path);

}  // namespace platform
