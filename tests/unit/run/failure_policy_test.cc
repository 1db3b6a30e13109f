// SPDX-License-Identifier: Apache-2.0
#include "run/failure_policy.h"

#include "tests/unit/run/runner_fixture.h"

#include <doctest/doctest.h>

TEST_SUITE("run: failure policy") {
  TEST_CASE("a server is stopped only with evidence against the change, or on request") {
    using run::Evidence;
    using run::Response;
    using run::StoreState;

    struct Row {
      Evidence evidence;
      StoreState store;
      Response by_default;
      Response if_rollback_is_safe;
      Response if_rollback_is_requested;
    };

    const auto wait = Response::wait;
    const auto pause = Response::pause;
    const auto revert = Response::revert;
    const auto roll_back = Response::roll_back;
    const std::vector<Row> rows = {
        {Evidence::none, StoreState::ready, pause, pause, roll_back},
        {Evidence::none, StoreState::recovering, pause, pause, pause},
        {Evidence::none, StoreState::unknown, pause, pause, pause},
        {Evidence::recovering, StoreState::ready, wait, wait, wait},
        {Evidence::exited, StoreState::unknown, revert, revert, roll_back},
        {Evidence::exited, StoreState::recovering, revert, revert, roll_back},
        {Evidence::change_rejected, StoreState::unknown, revert, revert, roll_back},
        {Evidence::change_rejected, StoreState::recovering, pause, pause, pause},
        {Evidence::failed_health_check, StoreState::ready, revert, revert, roll_back},
        {Evidence::failed_health_check, StoreState::recovering, pause, pause, pause},
        {Evidence::cannot_rejoin, StoreState::ready, pause, roll_back, roll_back},
        {Evidence::inconclusive, StoreState::ready, pause, pause, pause},
        {Evidence::regression, StoreState::ready, pause, roll_back, roll_back},
        {Evidence::regression, StoreState::recovering, pause, pause, pause}};
    for (const auto& row : rows) {
      INFO(run::describe_decision({row.evidence, row.store}));
      CHECK(run::response_to({row.evidence, row.store}) == row.by_default);
      CHECK(run::response_to({row.evidence, row.store, false, true}) == row.if_rollback_is_safe);
      CHECK(run::response_to({row.evidence, row.store, true}) == row.if_rollback_is_requested);
    }
  }

  TEST_CASE("a timeout leaves the new server running, and resume does not restart it") {
    runner_fixture::RunnerFixture fixture;
    fixture.unhealthy_release = "2.0";
    fixture.is_only_slow = true;
    CHECK(fixture.upgrade().reason == run::Reason::no_progress);
    CHECK(fixture.resume().reason == run::Reason::no_progress);
    fixture.unhealthy_release.clear();
    CHECK(fixture.resume().reason == run::Reason::succeeded);
    CHECK(fixture.servers["A"].starts == std::map<std::string, int>{{"2.0", 1}});
  }
}
