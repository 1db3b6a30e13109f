// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/terminal.h"

#include <string>
#include <vector>

namespace output {

// Rows of text. Columns are as wide as their content; the last one is clipped at the terminal's
// width.
struct Table {
  std::vector<std::string> heads;
  std::vector<std::vector<std::string>> rows;
};

// Returns the header line, followed by one line per row.
std::vector<std::string> format_table(const Table& table, const Terminal& terminal);

}  // namespace output
