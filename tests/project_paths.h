// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace support {

// Where the repository lies and where it was built. Only project_paths.cc knows the folders, so that all
// other files compile to the same in every clone and the compiler cache finds them.
std::string in_project(const std::string& path = "");
std::string in_build(const std::string& path = "");

}  // namespace support
