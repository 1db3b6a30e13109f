// SPDX-License-Identifier: Apache-2.0
#include "base/text.h"
#include "output/progress_state.h"

#include <doctest/doctest.h>

TEST_SUITE("output: live view") {
  TEST_CASE("a wait shows its whole cause, and the conditions only with -v") {
    run::StepWaiting waiting;
    waiting.conditions.assign(20, {.condition = "healthz-ok", .node = "A", .met = true});
    waiting.conditions.push_back(
        {.condition = "loss-accepted",
         .node = "B",
         .actual = "stream APP/CACHE has its messages only in the memory of B",
         .expected = "three replicas, or --accept memory-only-data:APP/CACHE"});
    output::ProgressState progress;
    progress.state.current = "B/wait";
    progress.conditions = waiting.conditions;
    progress.wait_text =
        waiting.conditions.back().actual + ", expected " + waiting.conditions.back().expected;
    output::Terminal terminal{.smart = true};
    const auto quiet = base::join(output::render(progress, {}, terminal), "\n");
    CHECK(quiet.find("memory-only-data:APP/CACHE") != std::string::npos);
    CHECK(quiet.find("loss-accepted") == std::string::npos);
    terminal.verbose = true;
    const auto screen = base::join(output::render(progress, {}, terminal), "\n");
    CAPTURE(screen);
    CHECK(screen.find("✗ loss-accepted") < screen.find("✓"));
    CHECK(screen.find("memory-only-data:APP/CACHE") != std::string::npos);
  }

  TEST_CASE("the forecast for the remaining members is adjusted by the measured durations") {
    using namespace std::chrono_literals;
    run::RunStarted started;
    for (const std::string node : {"A", "B", "D"}) {
      started.steps.list.push_back(
          {.id = node + "/restart-node", .action = "restart-node", .node = node});
      started.forecast[node + "/restart-node"] = 5s;
    }
    output::ProgressState progress;
    progress.apply({.data = started});
    const auto run_step = [&](const std::string& node, base::nanoseconds took) {
      run::Event event{.step = node + "/restart-node", .node = node, .data = run::StepStarted{}};
      progress.apply(event);
      event.time += took;
      event.data = run::StepFinished{};
      progress.apply(event);
    };
    run_step("A", 60s);
    CHECK(progress.forecast.at("B/restart-node") == 60s);
    CHECK(progress.forecast.at("D/restart-node") == 60s);
    run_step("B", 20s);
    CHECK(progress.forecast.at("D/restart-node") == 40s);
  }

  TEST_CASE("an overdue cluster step extends the remaining time and the forecast for its repeat") {
    using namespace std::chrono_literals;
    run::RunStarted started;
    for (const auto* id : {"cluster/verify-content", "cluster/verify-content-2"}) {
      started.steps.list.push_back({.id = id, .action = "verify-content", .node = ""});
      started.forecast[id] = 20s;
    }
    output::ProgressState progress;
    progress.apply({.data = started});
    run::Event event{.step = "cluster/verify-content", .data = run::StepStarted{}};
    progress.apply(event);
    CHECK(output::remaining_time(progress, event.time + 5s) == 35s);
    event.time += 80s;
    CHECK(output::remaining_time(progress, event.time) > 30s);
    event.data = run::StepFinished{};
    progress.apply(event);
    CHECK(output::remaining_time(progress, event.time) == 80s);
  }
}
