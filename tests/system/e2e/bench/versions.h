// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/environment.h"
#include "tests/support/server_process.h"

#include <string>

namespace e2e {

// Returns the real server of the series in an environment variable, such as FROM=2.12.
inline support::Release release_from(const char* variable, const std::string& otherwise) {
  const auto given = base::environment_variable(variable);
  return support::Release::real(given.empty() ? otherwise : given);
}

}  // namespace e2e
