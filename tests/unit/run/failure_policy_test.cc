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

    const auto back_out = Response::back_out;
    const auto revert = Response::revert;
    const auto roll_back = Response::roll_back;
    const std::vector<Row> rows = {
        {Evidence::none, StoreState::ready, back_out, back_out, roll_back},
        {Evidence::none, StoreState::recovering, back_out, back_out, back_out},
        {Evidence::none, StoreState::unknown, back_out, back_out, back_out},
        {Evidence::clients_missing, StoreState::ready, back_out, back_out, back_out},
        {Evidence::exited, StoreState::unknown, revert, revert, roll_back},
        {Evidence::exited, StoreState::recovering, revert, revert, roll_back},
        {Evidence::change_rejected, StoreState::unknown, revert, revert, roll_back},
        {Evidence::change_rejected, StoreState::recovering, back_out, back_out, back_out},
        {Evidence::failed_health_check, StoreState::ready, revert, revert, roll_back},
        {Evidence::failed_health_check, StoreState::recovering, back_out, back_out, back_out},
        {Evidence::cannot_rejoin, StoreState::ready, back_out, roll_back, roll_back},
        {Evidence::crashed, StoreState::ready, back_out, back_out, roll_back},
        {Evidence::inconclusive, StoreState::ready, back_out, back_out, back_out},
        {Evidence::regression, StoreState::ready, back_out, roll_back, roll_back},
        {Evidence::regression, StoreState::recovering, back_out, back_out, back_out}};
    for (const auto& row : rows) {
      INFO(run::describe_decision({row.evidence, row.store}));
      CHECK(run::response_to({row.evidence, row.store}) == row.by_default);
      CHECK(run::response_to({row.evidence, row.store, false, true}) == row.if_rollback_is_safe);
      CHECK(run::response_to({row.evidence, row.store, true}) == row.if_rollback_is_requested);
    }
  }

  TEST_CASE("a peer's fault allows only the revert of a server that has failed on its own") {
    using enum run::Evidence;
    for (const auto evidence : {none, failed_health_check, cannot_rejoin, crashed, regression}) {
      CHECK(run::response_to({.evidence = evidence,
                              .is_rollback_requested = true,
                              .is_rollback_safe = true,
                              .has_faulty_peer = true}) == run::Response::back_out);
    }
    for (const auto evidence : {exited, change_rejected}) {
      CHECK(run::response_to(
                {.evidence = evidence, .is_rollback_requested = true, .has_faulty_peer = true}) ==
            run::Response::revert);
    }
  }

  TEST_CASE("a server that a quorum needs is never reverted") {
    using enum run::Evidence;
    for (const auto evidence : {none, exited, change_rejected, failed_health_check, regression}) {
      CHECK(run::response_to({.evidence = evidence,
                              .is_rollback_requested = true,
                              .is_needed_for_quorum = true}) == run::Response::pause);
    }
  }

  TEST_CASE("a failed step that cannot be undone is not reverted, and may end the run") {
    using enum run::Evidence;
    using run::Response;
    using run::StepState;
    CHECK(run::response_to({.evidence = exited, .step = StepState::not_revertible}) ==
          Response::pause);
    CHECK(run::response_to({.step = StepState::applied}) == Response::pause);
    CHECK(run::response_to({.evidence = exited, .step = StepState::applied}) == Response::revert);
    CHECK(run::response_to({.step = StepState::all_or_nothing}) == Response::abort);
  }

  TEST_CASE("a disturbed step is repeated, unless that is unsafe or pointless") {
    using run::Response;
    CHECK(run::response_to({.is_rollback_requested = true, .is_disturbed = true}) ==
          Response::wait);
    for (const auto& incident :
         std::vector<run::Incident>{{.evidence = run::Evidence::crashed, .is_disturbed = true},
                                    {.progress = run::Progress::pending, .is_disturbed = true},
                                    {.is_disturbed = true, .has_waited = true},
                                    {.is_disturbed = true, .is_repeatable = false},
                                    {.is_disturbed = true, .is_connection_lost = true}})
      CHECK(run::response_to(incident) != Response::wait);
  }

  TEST_CASE("only a rollback stops a server whose change is complete") {
    run::Incident incident{.evidence = run::Evidence::exited, .phase = run::NodePhase::done};
    CHECK(run::response_to(incident) == run::Response::pause);
    incident.is_rollback_requested = true;
    CHECK(run::response_to(incident) == run::Response::roll_back);
    incident.is_aborting = true;
    CHECK(run::response_to(incident) == run::Response::proceed);
  }

  TEST_CASE("stored evidence stops no server, but still rules out a useless rollback") {
    using enum run::Evidence;
    for (const auto evidence :
         {exited, change_rejected, failed_health_check, cannot_rejoin, regression})
      CHECK(run::response_to(
                {.evidence = evidence, .is_rollback_safe = true, .is_evidence_stored = true}) ==
            run::Response::back_out);
    for (const auto evidence : {clients_missing, inconclusive})
      CHECK(run::response_to({.evidence = evidence,
                              .is_rollback_requested = true,
                              .is_evidence_stored = true}) == run::Response::back_out);
  }

  TEST_CASE("an error that an action has not classified does not revert the new server") {
    runner_fixture::RunnerFixture fixture;
    fixture.steps_failing_after_effect = {"A/restart-node"};
    CHECK(fixture.upgrade().reason == run::Reason::step_failed);
    CHECK(fixture.servers["A"].starts == std::map<std::string, int>{{"2.0", 1}});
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
