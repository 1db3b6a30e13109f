// SPDX-License-Identifier: Apache-2.0
#include "base/process.h"
#include "tests/e2e/kills.h"
#include "tests/e2e/testbed.h"
#include "tests/project_paths.h"
#include "tests/support/runbook_script.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

TEST_SUITE("e2e: runbook") {
  TEST_CASE("the commands of the runbook upgrade processes with a temporary node, and go back") {
    const auto options = e2e::quick();
    e2e::Testbed testbed(options);
    testbed.up();
    const auto runbook = testbed.natsctl({"runbook", testbed.plan()});
    CAPTURE(runbook.text);
    REQUIRE(runbook.exit_code == 0);
    const auto follow = [&](const std::string& script) {
      const auto natsctl = fmt::format("natsctl() {{ {} --state-dir {} \"$@\"; }}\n",
                                       support::in_build("natsctl"),
                                       testbed.path("natsctl-state").string());
      const auto result =
          base::run_command({.argv = {"bash", "-e", testbed.file("runbook.sh", natsctl + script)},
                             .timeout = std::chrono::minutes(2)});
      REQUIRE(result);
      REQUIRE_MESSAGE(result->ok(), result->output);
    };
    follow(support::script_of_upgrade(runbook.text));
    CHECK(testbed.version("A") == options.to.version);
    CHECK(testbed.version("B") == options.to.version);
    CHECK_FALSE(testbed.answers("C"));
    follow(support::script_of_going_back(runbook.text, "B"));
    CHECK(testbed.version("A") == options.to.version);
    CHECK(testbed.version("B") == options.from.version);
  }
}
