// SPDX-License-Identifier: Apache-2.0
#include "output/table.h"

#include <algorithm>

namespace output {

namespace {

constexpr std::size_t kGap = 2;

std::string format_row(const std::vector<std::string>& cells,
                       const std::vector<std::size_t>& widths) {
  std::string line;
  for (std::size_t column = 0; column < cells.size(); ++column) {
    line += cells[column];
    if (column + 1 < cells.size()) line.append(widths[column] - columns(cells[column]) + kGap, ' ');
  }
  return line;
}

}  // namespace

std::vector<std::string> format_table(const Table& table, const Terminal& terminal) {
  std::vector<std::size_t> widths;
  for (const auto& head : table.heads)
    widths.push_back(columns(head));
  for (const auto& row : table.rows) {
    for (std::size_t column = 0; column < row.size(); ++column) {
      widths[column] = std::max(widths[column], columns(row[column]));
    }
  }
  std::vector<std::string> lines = {terminal.paint(Color::dim, format_row(table.heads, widths))};
  for (const auto& row : table.rows)
    lines.push_back(format_row(row, widths));
  for (auto& line : lines)
    line = clip(line, terminal.width);
  return lines;
}

}  // namespace output
