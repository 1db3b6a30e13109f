// SPDX-License-Identifier: Apache-2.0
#include "base/limits.h"

#include "base/units.h"

#include <fmt/format.h>

namespace base::limits {

std::string Limit::amount() const {
  if (unit == Unit::bytes) return format_bytes(value);
  if (unit == Unit::seconds) return format_duration(std::chrono::seconds(value));
  return fmt::to_string(fmt::group_digits(value));
}

std::string Limit::text() const {
  return fmt::format("the limit of {} for {}", amount(), subject);
}

}  // namespace base::limits
