// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

// What this natsctl was built from. CMake generates the definitions from build.cc.in.
namespace cli {

// "32a15cb1f0e4", with "-modified" if files differed from the commit; "unknown" without Git.
std::string_view build_commit();

// "libnats 3.10.1,OpenSSL 3.0.20,..."
std::string_view build_libraries();

}  // namespace cli
