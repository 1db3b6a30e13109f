// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/scenario.h"

#include <doctest/doctest.h>
#include <fmt/core.h>

namespace {

// Returns how often natsctl polls a server per minute, during a hold that is as long.
double polls_per_minute_on_hold(const std::string& happening) {
  constexpr int kMinutes = 5;
  simulation::Scenario scenario;
  scenario.play("cluster A,B,C temp=never\nwrite alert ''\n");
  for (int second = 5; !happening.empty() && second < 60 * kMinutes; second += 5)
    scenario.play(fmt::format("after {}s: {}\n", second, happening));
  scenario.play(fmt::format(R"(
after {}m: ctrl-c
$ natsctl upgrade plan.yaml --yes --hold-while 'test -e alert'
expect untouched
)",
                            kMinutes));
  return scenario.world().requests.at("routez") / 3.0 / kMinutes;
}

}  // namespace

TEST_CASE("polling slows down while nothing changes, and not while clients come") {
  CHECK(polls_per_minute_on_hold("") < 25);
  CHECK(polls_per_minute_on_hold("client orders on=A") > 55);
}

TEST_CASE("the clients' time to react passes while the leaders move, and is not shortened") {
  simulation::Scenario scenario;
  scenario.play(R"(
cluster A,B,C jetstream
stream ORDERS on=A,B,C
client orders on=A count=3
at A/step-down: after 950ms: expect A serves 3
$ natsctl upgrade plan.yaml --yes --only A
expect journal '"meta_step_downs":{"A":1},"notifications":{"A":3}'
)");
}
