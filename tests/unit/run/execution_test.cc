// SPDX-License-Identifier: Apache-2.0
#include "run/execution.h"

#include "tests/support/jetstream_fixture.h"
#include "tests/unit/run/runner_fixture.h"

#include <doctest/doctest.h>

TEST_CASE("the JetStream baseline is recorded from fresh samples, even if a host is slow") {
  jetstream_fixture::JetStreamFixture servers;
  runner_fixture::RunnerFixture fixture;
  fixture.add_third_member();
  fixture.plan = servers.plan;
  const support::TempDir home;
  auto journal = *run::Journal::create(home / "journal.jsonl", "20260101-demo", fixture.clock);
  auto context = fixture.view();
  run::Execution execution(context, fixture.options, journal);
  REQUIRE(execution.recorder.record({.data = fixture.first_event()}));
  const auto outlast_samples = [&] {
    fixture.clock.advance(2 * fixture.plan.policy.gates.max_sample_age);
  };

  const auto stale = servers.cluster.snapshot(fixture.clock.now());
  outlast_samples();
  REQUIRE(execution.record_baseline(stale, {"A"}));
  CHECK_FALSE(execution.state().before.contains(cluster::kWholeCluster));

  fixture.executor("A").on_facts = outlast_samples;
  REQUIRE(execution.record_baseline(servers.cluster.snapshot(fixture.clock.now()), {"A"}));
  CHECK(execution.state().before.contains(cluster::kWholeCluster));
}
