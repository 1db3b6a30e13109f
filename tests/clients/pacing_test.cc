// SPDX-License-Identifier: Apache-2.0
#include "clients/pacing.h"

#include <doctest/doctest.h>

TEST_SUITE("clients: departures") {
  TEST_CASE("only notified clients that disconnect or drain prolong the grace period") {
    const nats::ConnInfo plain{.cid = 1, .subscriptions = 3};
    const nats::ConnInfo worker{.cid = 2, .subscriptions = 3};
    const nats::ConnInfo draining_worker{.cid = 2, .subscriptions = 1};
    const nats::ConnInfo newcomer{.cid = 3};
    clients::Departures departures({plain, worker});
    CHECK_FALSE(departures.update({plain, worker, newcomer}));
    CHECK_FALSE(departures.update({plain, worker}));
    CHECK(departures.update({plain, draining_worker}));
    CHECK(departures.update({plain, draining_worker}));
    CHECK(departures.update({plain}));
    CHECK_FALSE(departures.update({plain}));
  }
}
