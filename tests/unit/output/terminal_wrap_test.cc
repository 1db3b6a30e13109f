// SPDX-License-Identifier: Apache-2.0
#include "output/terminal.h"

#include <doctest/doctest.h>

TEST_SUITE("output: wrapping") {
  TEST_CASE("a command is not wrapped, so that no name begins a line of its own") {
    CHECK(output::wrap("To fix it, run:\n  nats stream cluster step-down reboot", 20) ==
          "To fix it, run:\n  nats stream cluster step-down reboot\n");
    CHECK(output::wrap("Run `nats stream edit reboot` in APP.", 20) ==
          "Run\n`nats stream edit reboot`\nin APP.\n");
  }

  TEST_CASE("other text is wrapped, also if it is indented or has a single backtick") {
    CHECK(output::wrap("a\n  one two three", 10) == "a\n  one two\nthree\n");
    CHECK(output::wrap("a ` is one two", 10) == "a ` is one\ntwo\n");
  }
}
