// SPDX-License-Identifier: Apache-2.0
#include "platform/mounts.h"

#include <iterator>

namespace platform {

std::optional<MountedPath> find_innermost_mount(const base::Json& mounts,
                                                const char* mount_point,
                                                const std::filesystem::path& path) {
  const auto depth = [](const std::filesystem::path& below) {
    return below == "." ? 0 : std::distance(below.begin(), below.end());
  };
  std::optional<MountedPath> found;
  for (const auto& mount : mounts.items()) {
    const auto below = path.lexically_relative(mount[mount_point].text());
    if (below.empty() || *below.begin() == "..") continue;
    if (!found || depth(below) < depth(found->below)) found = {&mount, below};
  }
  return found;
}

}  // namespace platform
