// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/progress_state.h"

#include <doctest/doctest.h>

TEST_SUITE("output: live view") {
  TEST_CASE("the condition that blocks a gate is shown in full, however many others are met") {
    run::StepWaiting waiting;
    waiting.conditions.assign(20, {.condition = "healthz-ok", .node = "A", .met = true});
    waiting.conditions.push_back(
        {.condition = "loss-accepted",
         .node = "B",
         .actual = "stream APP > CACHE has its messages only in the memory of B",
         .expected = "three replicas, or --accept stream-lost:APP/CACHE"});
    output::ProgressState progress;
    progress.state.current = "B/wait";
    progress.conditions = waiting.conditions;
    const auto screen = base::join(output::render(progress, {}, {.smart = true}), "\n");
    CAPTURE(screen);
    CHECK(screen.find("✗ loss-accepted") < screen.find("✓"));
    CHECK(screen.find("stream-lost:APP/CACHE") != std::string::npos);
  }
}
