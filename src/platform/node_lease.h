// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/executor.h"

#include <filesystem>
#include <optional>
#include <string>

// The node lease, which states which run may change a server, and until when.
namespace platform {

// Returns the file of the lease on the server's host: /var/tmp/natsctl-4222.lease. It depends on
// the server only, its client port or container, so that two plans with different directories
// exclude each other. All users of the host can write it.
std::filesystem::path lease_file(const plan::Node& node);

// Formats and parses a lease. `lease_name` names it in errors.
std::string format_lease(const Executor::Lease& lease);
base::Result<Executor::Lease> parse_lease(const std::string& text, const std::string& lease_name);

// Returns ErrorCode::refused if `held` belongs to another owner and has not expired.
base::Result<void> check_lease_available(const std::optional<Executor::Lease>& held,
                                         const Executor::Lease& requested,
                                         base::WallTime now,
                                         const std::string& lease_name);

}  // namespace platform
