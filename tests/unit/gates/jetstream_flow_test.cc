// SPDX-License-Identifier: Apache-2.0
#include "tests/support/jetstream_fixture.h"

#include <doctest/doctest.h>

using namespace jetstream_fixture;

TEST_SUITE("gates: jetstream flow") {
  TEST_CASE("a stalled mirror is unhealthy unless it was stalled before") {
    JetStreamFixture fixture({FakeStream{}, FakeStream{.name = "COPY"}});
    const auto mirror = [](const auto&, nats::Jsz& jsz) {
      jsz.account_details[0].stream_detail[1].mirror = {.name = "ORDERS"};
    };
    fixture.show_twice(mirror);
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    CHECK(fixture.is_met({"sources-followed"}));
    fixture.stream().last = 120;
    fixture.show_twice(mirror);
    fixture.show_twice(mirror);
    CHECK(has(fixture.unmet("sources-followed"),
              "stream APP/COPY mirrors stream ORDERS: the mirror is at sequence 100, but APP/"
              "ORDERS is at 120"));
    fixture.before[cluster::kWholeCluster].jetstream->streams["APP/ORDERS"].last_seq = 110;
    CHECK(fixture.is_met({"sources-followed"}));
  }

  TEST_CASE("a source that loses contact is unhealthy if its origin stream is in the cluster") {
    JetStreamFixture fixture({FakeStream{}, FakeStream{.name = "ORIGIN"}});
    const auto show = [&](int seconds) {
      fixture.show_twice([&](const auto&, nats::Jsz& jsz) {
        jsz.account_details[0].stream_detail[0].sources = {
            {.name = "ORIGIN", .active = std::chrono::seconds(seconds)}};
      });
    };
    show(5);
    CHECK(fixture.is_met({"sources-followed"}));
    show(1);
    fixture.before = support::make_baseline(fixture.plan, fixture.now());
    show(5);
    CHECK_FALSE(fixture.is_met({"sources-followed"}));
    fixture.jetstream.streams.pop_back();  // deleted, or on a leaf node that has gone offline
    show(5);
    CHECK(fixture.is_met({"sources-followed"}));
  }

  TEST_CASE("only the assets that the plan accepts as unhealthy are ignored") {
    JetStreamFixture fixture(FakeStream{.consumers = {{.name = "GHOST"}, {}}});
    const auto ghost = [](const auto& node, nats::Jsz& jsz) {
      if (node != "A") return;
      auto& consumer = jsz.account_details[0].stream_detail[0].consumer_detail[0];
      for (auto& peer : consumer.cluster->replicas) {
        peer.current = peer.name != "B";
        peer.offline = peer.name == "B";
      }
    };
    fixture.show_twice(ghost);
    const std::vector<std::string> evaluated = {"replicas-current", "raft-quorum-without-node"};
    CHECK_FALSE(fixture.is_met(evaluated));
    for (const auto* pattern : {"ORDERS/GHOST", "APP/ORDERS/GHOST", "ORDERS"}) {
      fixture.plan.policy.accept = {{std::string("stream-unhealthy:") + pattern}};
      CHECK(fixture.is_met(evaluated));
    }
    fixture.plan.policy.accept = {{"stream-unhealthy:ORDERS/DUR", "stream-unhealthy:GHOST"}};
    CHECK_FALSE(fixture.is_met(evaluated));

    nats::Healthz health{.status = "unavailable",
                         .error = "JetStream consumer 'APP > ORDERS > GHOST' is not current"};
    const auto evaluate_health = [&] {
      auto seen = fixture.now();
      seen.nodes.at("D").healthz = health;
      return gates::evaluate(
          {"healthz-ok"},
          {fixture.plan, fixture.step, seen, fixture.before, fixture.clock.now(), false});
    };
    CHECK(gates::with_risks({base::ErrorCode::timeout, ""}, evaluate_health()).risks ==
          std::vector<std::string>{"stream-unhealthy:APP/ORDERS/GHOST"});
    fixture.plan.policy.accept = {{"stream-unhealthy:ORDERS/GHOST"}};
    CHECK(gates::all_met(evaluate_health()));
    health.errors = *base::Json::parse(
        R"([{"type":"CONSUMER","account":"APP","stream":"ORDERS","consumer":"GHOST"},)"
        R"({"type":"STREAM","account":"APP","stream":"ORDERS"}])");
    CHECK_FALSE(gates::all_met(evaluate_health()));
  }
}
