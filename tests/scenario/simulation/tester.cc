// SPDX-License-Identifier: Apache-2.0
#include "tests/scenario/simulation/tester.h"

#include "tests/scenario/simulation/world.h"

namespace simulation {

// The other defects show only with the cluster's own config or applications.
parity::Report Tester::test(platform::Executor& executor, const parity::Request& request) {
  const auto file = executor.binary_path(request.releases.target);
  if (!file) return {};
  const auto defect = Binary::read(*file).defect;
  if (defect == "none") return {.compared = 20};
  if (defect == "untestable") return {.obstacle = "mkdir: No space left on device"};
  if (defect == "crashes-in-test") return {.crash = "exit code 2: panic: index out of range"};
  if (defect != "differs-in-test") return {};
  return {.differences = {{.operation = "queue-groups",
                           .where = "across a route",
                           .step = "messages of a group",
                           .running = "#1 on jobs as result 1 of 40",
                           .target = "nothing"}}};
}

}  // namespace simulation
