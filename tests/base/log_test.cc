// SPDX-License-Identifier: Apache-2.0
#include "base/log.h"

#include <doctest/doctest.h>

TEST_CASE("a full disk drops the log line without terminating the process") {
  base::log::Settings settings;
  settings.file = "/dev/full";
  REQUIRE(base::log::configure(settings));
  CHECK_NOTHROW(base::log::info("nobody will read this"));
  REQUIRE(base::log::configure({}));
}
