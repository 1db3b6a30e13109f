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

  TEST_CASE("the excerpt of a long stack trace is its beginning, not the registers") {
    const std::string start = "[7] 2027/01/01 12:00:00.000001 [INF] Starting nats-server\n";
    const std::string trace =
        "SIGSEGV: segmentation violation\nPC=0x4711 m=0\ngoroutine 1 [running]:\nmain.main()\n"
        "\t/src/main.go:12 +0x1d\nrax    0x0\nrbx    0x1\nrcx    0x2\n";
    CHECK(platform::excerpt_of_output(start + trace, 2) ==
          "SIGSEGV: segmentation violation\nPC=0x4711 m=0");
    // What follows the trace may be the actual cause.
    CHECK(platform::excerpt_of_output(start + trace + "nats.conf:3: unknown field\n", 2) ==
          "SIGSEGV: segmentation violation\nnats.conf:3: unknown field");
    CHECK(platform::excerpt_of_output(trace + start + "a\nb\nc\n", 2) == "b\nc");
    CHECK(platform::excerpt_of_output("a\nb\npanic: x\n", 2) == "b\npanic: x");
    CHECK(platform::excerpt_of_output("", 2) == "");
  }

  TEST_CASE("without a known process the last output is that of the latest one") {
    CHECK(platform::lines_of_process("[12] a\n[13] b\n[13] c\nd", 0) == "[13] b\n[13] c\nd");
    CHECK(platform::lines_of_process("no pid\nat all", 0) == "no pid\nat all");
  }
}
