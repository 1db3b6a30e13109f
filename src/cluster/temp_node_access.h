// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/sample.h"
#include "plan/plan.h"

#include <string>

// Access through a temporary node that accepts no clients but natsctl. It has a user of the system
// account and one of every other account, which no other server knows. Requests that it sends reach
// all servers, because routes connect accounts and not users. Verified with 2.9.10, 2.10.27 and
// 2.15.1.
namespace cluster {

// Such a temporary node has this tag (`server_tags`, also in /varz).
inline constexpr const char* kAccessOnlyTag = "natsctl:access-only";

// User of the system account.
inline constexpr const char* kAccessUser = "natsctl";

// Returns the user of another account: "natsctl@ORDERS".
std::string access_user_of(const std::string& account);

// Returns whether the server accepts no clients but natsctl.
bool is_access_only(const Sample& sample);

// Reads the password of these users from the temporary node's config, the only place where it is
// stored. ErrorCode::not_found if the config has none.
base::Result<std::string> read_access_password(const plan::TempNode& temp);

}  // namespace cluster
