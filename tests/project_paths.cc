// SPDX-License-Identifier: Apache-2.0
#include "tests/project_paths.h"

namespace support {

std::string in_project(const std::string& path) {
  return path.empty() ? PROJECT_ROOT : PROJECT_ROOT "/" + path;
}

std::string in_build(const std::string& path) {
  return path.empty() ? BUILD_ROOT : BUILD_ROOT "/" + path;
}

}  // namespace support
