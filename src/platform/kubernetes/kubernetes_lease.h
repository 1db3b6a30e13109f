// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "platform/kubernetes/kubectl.h"

#include <optional>
#include <string>

// Node leases in Kubernetes. Creates and replaces Lease objects with optimistic locking, so only
// one of several concurrent callers succeeds.
namespace platform {

base::Result<std::optional<Executor::Lease>> read_lease_object(Kubectl& kubectl,
                                                               const std::string& name);

// Takes or renews the lease. Returns ErrorCode::refused if another owner's lease has not expired.
base::Result<void> take_lease_object(Kubectl& kubectl,
                                     const std::string& name,
                                     const Executor::Lease& lease,
                                     base::WallTime now);

// Deletes the lease regardless of owner. Idempotent.
base::Result<void> remove_lease_object(Kubectl& kubectl, const std::string& name);

}  // namespace platform
