// SPDX-License-Identifier: Apache-2.0
#include "platform/last_output.h"

#include <doctest/doctest.h>

TEST_SUITE("platform: last output") {
  TEST_CASE("the last output excludes lines of the previous process") {
    const std::string before =
        "[12] 2026/12/22 00:16:35 [INF] Initiating Shutdown...\n"
        "[12] 2026/12/22 00:16:35 [INF] Server Exiting..\n";
    CHECK(platform::lines_of_process(before + "boom\n", 13) == "boom");
    CHECK(platform::lines_of_process(before + "[13] [INF] Starting\npanic: x\n[13] [ERR] y", 13) ==
          "[13] [INF] Starting\npanic: x\n[13] [ERR] y");
    CHECK(platform::lines_of_process(before, 13) == "");
  }

  TEST_CASE("the last output of a container is found although every server in it has PID 1") {
    CHECK(platform::lines_of_process("[1] [INF] Starting\n[1] [FTL] no\n", 4711) ==
          "[1] [INF] Starting\n[1] [FTL] no");
  }

  TEST_CASE("without a known process the last output is that of the latest one") {
    CHECK(platform::lines_of_process("[12] a\n[13] b\n[13] c\nd", 0) == "[13] b\n[13] c\nd");
    CHECK(platform::lines_of_process("no pid\nat all", 0) == "no pid\nat all");
  }
}
