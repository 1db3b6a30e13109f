// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/scenario.h"

#include <doctest/doctest.h>

// This is not a file in cases/, because the output has hundreds of progress lines.
TEST_CASE("system: a two-hour store recovery with 10,000 groups completes with default settings") {
  simulation::Scenario().play(R"(
cluster A,B,C jetstream groups=10000 election=2s defaults
stream ORDERS on=A,B,C messages=1000000
B recovers-store-in 2h
B catches-up-in 10m
$ natsctl upgrade plan.yaml --yes
expect exit 0
expect not within 2h10m
expect within 2h15m
expect A,B,C started 2.14.5
)");
}
