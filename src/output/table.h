// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/terminal.h"

#include <string>
#include <vector>

namespace output {

// A plain text table. When formatted, each column is as wide as its content, and the last column is
// truncated to fit the terminal.
struct Table {
  std::vector<std::string> heads;
  std::vector<std::vector<std::string>> rows;
};

// Returns the header line, followed by one line per row.
std::vector<std::string> format_table(const Table& table, const Terminal& terminal);

}  // namespace output
