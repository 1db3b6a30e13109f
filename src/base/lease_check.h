// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "base/scoped_entry.h"
#include "base/units.h"

#include <chrono>
#include <functional>

// Lets the code that sends a change confirm, at the last moment, that no other run has taken over
// (invariant I41). natsctl may have been suspended at any point since its step began.
//
// This protects requests whose receiver cannot check a lease: the NATS and container APIs, and the
// deletion of a Pod. platform/fence.h has the stronger mechanism for receivers that can. Thread-safe.
namespace base {

constexpr nanoseconds kMaxLeaseAgeAtChange = std::chrono::seconds(5);

// Implements confirm_lease(). A run publishes it with a ScopedEntry.
struct LeaseCheck {
  std::function<Result<void>(nanoseconds max_age)> confirm;
};

// Renews the lease unless it was confirmed within `max_age`. Returns ErrorCode::refused if another
// run has taken over, and ErrorCode::timeout if that is unknown. Succeeds if this process holds no
// lease.
Result<void> confirm_lease(nanoseconds max_age = kMaxLeaseAgeAtChange);

// Makes confirm_lease() succeed on this thread until the end of the scope. For the requests that
// renew the lease, and for those that carry it.
class LeaseExemption {
 public:
  LeaseExemption();
  ~LeaseExemption();
  LeaseExemption(const LeaseExemption&) = delete;
  LeaseExemption& operator=(const LeaseExemption&) = delete;

 private:
  const bool was_exempt_;
};

}  // namespace base
