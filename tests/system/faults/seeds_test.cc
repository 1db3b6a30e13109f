// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/seeds.h"

#include "tests/project_paths.h"
#include "tests/system/e2e/testbed.h"

#include <doctest/doctest.h>

TEST_SUITE("faults: seeds") {
  TEST_CASE("an upgrade with faults keeps the invariants") {
    const e2e::Testbed testbed;
    testbed.up();
    const auto results = faults::run_seeds({.natsctl = support::in_build("natsctl"),
                                            .plan = testbed.plan(),
                                            .evidence = testbed.path("evidence"),
                                            .first_seed = 39,
                                            .numbers = {2}});
    REQUIRE_MESSAGE(results, (results ? "" : results.error().what));
    REQUIRE(results->size() == 1);
    const auto& result = results->front();
    CAPTURE(result.report);
    CHECK(result.violations.empty());
    CHECK(result.report.starts_with("seed 39\n  1. "));
    // The run stops, and is continued with the command that natsctl prints.
    CHECK(result.report.find("the server exited immediately") != std::string::npos);
  }
}
