// SPDX-License-Identifier: Apache-2.0
#include "base/result.h"

#include <stdexcept>

#include <doctest/doctest.h>

TEST_SUITE("base: result") {
  TEST_CASE("access to a missing value or error throws") {
    const base::Result<int> value = 7;
    const base::Result<int> error = base::Error(base::ErrorCode::io, "gone");
    CHECK(*value == 7);
    CHECK(error.error().what == "gone");
    CHECK_THROWS_AS(static_cast<void>(value.error()), std::logic_error);
    CHECK_THROWS_AS(static_cast<void>(*error), std::logic_error);
  }
}
