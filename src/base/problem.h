// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

namespace base {

// An error in a user-written file. Parsers collect all errors in a file before failing:
//
//   plan.yaml:12:5: nodes[1]: unknown key 'clinet'; did you mean 'client'?
struct Problem {
  std::string file;
  int line = 0;    // 1-based; 0 if the problem has no position, for example for a missing file
  int column = 0;  // 1-based
  std::string what;
  std::string hint = {};  // suggested remedy; may be empty

  std::string text() const;
};

using Problems = std::vector<Problem>;

// Formats one problem per line, sorted by position.
std::string to_text(const Problems& problems);

}  // namespace base
