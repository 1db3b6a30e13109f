// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "output/terminal.h"

#include <cstdio>
#include <string>
#include <vector>

namespace output {

// Prints normal scrolling output with a status area below it that is redrawn in place. The status
// area is omitted if the output does not support redrawing.
//
// Not thread-safe.
class LinePrinter {
 public:
  LinePrinter(std::FILE* out, const Terminal& terminal) : out_(out), terminal_(terminal) {}

  void print(const std::string& line);               // prints a permanent line
  void show(const std::vector<std::string>& block);  // replaces the live block
  void clear();

  const Terminal& terminal() const { return terminal_; }

 private:
  std::string erase() const;

  std::FILE* out_;
  Terminal terminal_;
  std::vector<std::string> shown_;
};

}  // namespace output
