// SPDX-License-Identifier: Apache-2.0
#include "broker/log/log.h"

#include <doctest/doctest.h>

TEST_CASE("a full disk drops the log line without terminating the process") {
  broker::log::Settings settings;
  settings.file = "/dev/full";
  REQUIRE(broker::log::configure(settings));
  CHECK_NOTHROW(broker::log::info("nobody will read this"));
  REQUIRE(broker::log::configure({}));
}
