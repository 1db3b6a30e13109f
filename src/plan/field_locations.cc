// SPDX-License-Identifier: Apache-2.0
#include "plan/field_locations.h"

namespace plan {

base::Problem FieldLocations::problem(const std::string& path,
                                      const std::string& what,
                                      std::string hint) const {
  auto enclosing = path;
  while (!enclosing.empty() && !positions_.contains(enclosing)) {
    const auto end = enclosing.find_last_of(".[");
    enclosing.resize(end == std::string::npos ? 0 : end);
  }
  const auto at = positions_.find(enclosing);
  const auto place = at == positions_.end() ? base::Place{1, 1} : at->second;
  return {
      file_, place.line, place.column, path.empty() ? what : path + ": " + what, std::move(hint)};
}

std::string FieldLocations::origin(const std::string& path) const {
  auto at = problem(path, "");
  at.what = path;
  return at.text();
}

}  // namespace plan
