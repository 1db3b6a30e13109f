// SPDX-License-Identifier: Apache-2.0
#include "platform/fence.h"

#include "base/lease_check.h"

namespace platform {

namespace {

// Prefers the node's own store, because the plan of another run may exclude its neighbors.
PublishedFence::Pointer find_fence(const std::string& place, const plan::fs::path& directory) {
  PublishedFence::Pointer found;
  for (const auto& fence : PublishedFence::all()) {
    if (fence->place != place) continue;
    if (fence->directory == directory) return fence;
    if (!found) found = fence;
  }
  return found;
}

}  // namespace

base::Result<void> change_under_lease(
    const std::string& place,
    const plan::fs::path& directory,
    const std::function<base::Result<bool>(const Fence* fence)>& attempt) {
  const auto is_changed = [&]() -> base::Result<bool> {
    const auto fence = find_fence(place, directory);
    TRY(base::confirm_lease(fence ? base::nanoseconds::max() : base::kMaxLeaseAgeAtChange));
    return attempt(fence.get());
  };
  if (TRY(is_changed())) return {};
  TRY(base::confirm_lease({}));
  if (TRY(is_changed())) return {};
  return base::Error(base::ErrorCode::refused,
                     place +
                         ": nothing was changed, because the run's lease keeps disappearing "
                         "there; check whether another natsctl is running");
}

}  // namespace platform
