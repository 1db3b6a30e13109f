// SPDX-License-Identifier: Apache-2.0
#include "output/console.h"

#include "output/terminal.h"
#include "run/exit_code.h"

#include <cstdio>
#include <iostream>

#include <unistd.h>

namespace output {

void print_line(const std::string& line) {
  print(line + "\n");
}

void print(const std::string& text) {
  const auto shown = output::for_terminal(text);
  std::fwrite(shown.data(), 1, shown.size(), stdout);
  std::fflush(stdout);
}

void print_error(const std::string& line) {
  const auto text = "natsctl: " + output::for_terminal(line) + "\n";
  std::fflush(stdout);  // keeps the order of stdout and stderr when both go to one file
  std::fwrite(text.data(), 1, text.size(), stderr);
}

bool can_ask() {
  return ::isatty(STDIN_FILENO) == 1;
}

int ask_to_confirm(const std::string& question) {
  if (!can_ask()) {
    print_error(
        "cannot ask for confirmation: stdin is not a terminal; pass --yes, or --dry-run to "
        "preview");
    return run::kUsageError;
  }
  print(question + " [y/N] ");
  std::string reply;
  std::getline(std::cin, reply);
  if (reply == "y" || reply == "Y" || reply == "yes") return run::kSuccess;
  print_line("nothing was changed");
  return run::kAborted;
}

int fail(const base::Error& error, int exit_code) {
  print_error(error.what);
  return exit_code;
}

}  // namespace output
