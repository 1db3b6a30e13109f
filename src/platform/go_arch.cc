// SPDX-License-Identifier: Apache-2.0
#include "platform/go_arch.h"

#include <map>

namespace platform {

std::string go_arch(const std::string& architecture) {
  static const std::map<std::string, std::string> names{{"x86_64", "amd64"},
                                                        {"aarch64", "arm64"},
                                                        {"armv7l", "arm7"},
                                                        {"armv6l", "arm6"},
                                                        {"i386", "386"},
                                                        {"i686", "386"},
                                                        {"loongarch64", "loong64"}};
  const auto name = names.find(architecture);
  return name == names.end() ? architecture : name->second;
}

}  // namespace platform
