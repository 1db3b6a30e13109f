// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"

#include <filesystem>
#include <string>

// Determines the version of a nats-server binary by running it on this host.
namespace release {

// "nats-server: v2.10.27" -> "2.10.27". Returns an error if the binary does not run or prints
// something else. Never pass it a file that another host has supplied without an acceptance (I30).
// If `sha256` is given and the file has another one, it is not run: ErrorCode::refused.
base::Result<std::string> version_of(const std::filesystem::path& binary,
                                     const std::string& sha256 = {});

// Returns the release of the temporary node: that of the binary configured for it, or else the
// one that complete_releases() has chosen.
base::Result<plan::Release> release_of_temp(const plan::Plan& plan);

}  // namespace release
