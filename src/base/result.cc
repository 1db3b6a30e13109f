// SPDX-License-Identifier: Apache-2.0
#include "base/result.h"

#include <stdexcept>

namespace base {

void throw_bad_result_access() {
  throw std::logic_error("access to the missing value or error of a Result");
}

}  // namespace base
