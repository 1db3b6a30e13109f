// SPDX-License-Identifier: Apache-2.0
#include "run/exit_code.h"

#include <doctest/doctest.h>

TEST_SUITE_BEGIN("run: exit codes");

TEST_CASE("each reason has its own row, a unique ID and one of the eight exit codes") {
  for (const auto& row : run::kReasons) {
    CAPTURE(row.id);
    CHECK(run::description_of(row.reason).reason == row.reason);
    CHECK(run::parse_reason(row.id) == row.reason);
    CHECK(row.exit_code < std::ssize(run::kExitCodeMeanings));
  }
  CHECK_FALSE(run::parse_reason("bad-luck"));
}

TEST_SUITE_END();
