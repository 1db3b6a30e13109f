// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "tests/support/environment.h"
#include "tests/system/e2e/procedures.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace e2e {

inline unsigned rounds() {
  return support::number_from("ROUNDS", 3);
}

// A row of a table.
template <class Result>
struct Method {
  std::string name;
  Trial trial;
  std::vector<Result> runs = {};

  std::vector<double> sorted(auto figure) const {
    std::vector<double> values;
    for (const auto& run : runs)
      values.push_back(static_cast<double>(figure(run)));
    std::ranges::sort(values);
    return values;
  }

  double median(auto figure) const { return sorted(figure)[runs.size() / 2]; }

  // "18 (0.24 ×)"
  std::string with_ratio(auto figure, const Method& reference, int decimals = 0) const {
    const auto text = fmt::format("{:.{}f}", median(figure), decimals);
    if (this == &reference || reference.median(figure) == 0) return text;
    return fmt::format("{} ({:.2f} ×)", text, median(figure) / reference.median(figure));
  }
};

}  // namespace e2e
