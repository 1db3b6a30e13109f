// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace support {

// Paths in the source and build directories. Only project_paths.cc contains these, so that all
// other files compile identically in every clone and hit the compiler cache.
std::string in_project(const std::string& path = "");
std::string in_build(const std::string& path = "");

}  // namespace support
