// SPDX-License-Identifier: Apache-2.0
#include "base/lease_check.h"

#include <utility>

namespace base {

namespace {

thread_local bool is_exempt_from_lease = false;

}  // namespace

Result<void> confirm_lease(nanoseconds max_age) {
  const auto check = is_exempt_from_lease ? nullptr : ScopedEntry<LeaseCheck>::newest();
  return check ? check->confirm(max_age) : Result<void>();
}

LeaseExemption::LeaseExemption() : was_exempt_(std::exchange(is_exempt_from_lease, true)) {}

LeaseExemption::~LeaseExemption() {
  is_exempt_from_lease = was_exempt_;
}

}  // namespace base
