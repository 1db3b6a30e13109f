// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// Build information for `natsctl version`. CMake generates the definitions from build.cc.in.
namespace cli {

// Returns the Git commit, such as "32a15cb1f0e4", with the suffix "-modified" if the work tree had
// uncommitted changes. Returns "unknown" for a build outside Git.
std::string_view build_commit();

// Returns the linked libraries as a comma-separated list: "libnats 3.10.1,OpenSSL 3.0.20,...".
std::string_view build_libraries();

}  // namespace cli
