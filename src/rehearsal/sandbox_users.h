// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "plan/plan.h"
#include "rehearsal/sandbox_config.h"

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace rehearsal {

// Adds a sandbox user to each of `accounts` in every server's `original_config`, and returns the
// credentials by account. The password file is written to `directory`. In operator mode, use
// replace_operator() instead.
base::Result<std::map<std::string, plan::Auth>> add_users(std::vector<SandboxServer>& servers,
                                                          const std::set<std::string>& accounts,
                                                          const std::filesystem::path& directory);

}  // namespace rehearsal
