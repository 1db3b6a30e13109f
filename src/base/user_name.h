// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace base {

// Returns the user running this process, e.g. "alice@laptop", or "alice@laptop (as root)" under
// sudo.
std::string user_at_host();

}  // namespace base
