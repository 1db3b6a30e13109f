// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace base {

// Formats up to `max_names` names, followed by a count of the rest: "a, b and 3 more". Pass the
// full count as `total` if `names` is already truncated.
std::string first_few(const std::vector<std::string>& names,
                      std::size_t max_names,
                      std::size_t total);
std::string first_few(const std::vector<std::string>& names, std::size_t max_names);

}  // namespace base
