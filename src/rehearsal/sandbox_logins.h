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

// Adds a user of the sandbox to each of the accounts, in the original config of every server, and
// returns the logins by account, with the password in `directory`. Not for operator mode.
base::Result<std::map<std::string, plan::Auth>> add_users(std::vector<SandboxServer>& servers,
                                                          const std::set<std::string>& accounts,
                                                          const std::filesystem::path& directory);

}  // namespace rehearsal
