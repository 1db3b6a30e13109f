// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>
#include <string>

// Determines the version of a nats-server binary by running it on this host.
namespace release {

// Returns the CPU architecture that a binary is built for, as named by nats-server releases: "arm64".
// Returns an empty string for a script, an unreadable file or an unknown architecture.
std::string architecture_of(const std::filesystem::path& binary);

// Runs `binary -v` and returns the version, such as "2.10.27". Fails if the binary cannot run or
// prints unexpected output. If `sha256` is set and does not match, fails with ErrorCode::refused
// without running the binary. Never pass a file supplied by a remote host unless the operator has
// accepted that risk (invariant I30).
base::Result<std::string> version_of(const std::filesystem::path& binary,
                                     const std::string& sha256 = {});

}  // namespace release
