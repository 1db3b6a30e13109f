// SPDX-License-Identifier: Apache-2.0
#include "platform/platform_table.h"

#include <algorithm>

namespace platform {

const std::vector<Platform>& platforms() {
  static const std::vector<Platform> all = {
      kubernetes_platform(), container_platform(), host_platform()};
  return all;
}

const Platform& platform_of(const plan::ExecutorSpec& spec) {
  for (const auto& one : platforms()) {
    if (std::ranges::contains(one.types, spec.type)) return one;
  }
  return platforms().back();
}

}  // namespace platform
