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

// Replaces the operator in operator-mode configs with a sandbox operator and re-signs all account
// JWTs. Accounts keep their public keys, so their users, exports and imports stay valid. Each
// account gains a signing key for sandbox users.
//
// Returns credentials for each of `accounts`, with the creds files in `directory`. Fails if an
// account is not preloaded in any config.
base::Result<std::map<std::string, plan::Auth>> replace_operator(
    std::vector<SandboxServer>& servers,
    const std::set<std::string>& accounts,
    const std::filesystem::path& directory);

}  // namespace rehearsal
