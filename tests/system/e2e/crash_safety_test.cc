// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/ended_with.h"
#include "tests/support/environment.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/kills.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/resource.h>

using e2e::killed_at_each;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// Selects the sampled places. Set NATSCTL_TEST_SEED to reproduce a failure.
unsigned seed() {
  return support::number_from("NATSCTL_TEST_SEED", 2026);
}

std::vector<std::string> tutorial_steps(const std::string& first, const std::string& second) {
  std::vector<std::string> steps = {
      "cluster/preflight", "cluster/stage-release", "C/add-temp-node"};
  for (const auto& node : {first, second}) {
    for (const auto* step : {"wait", "move-clients", "activate-release", "restart-node"})
      steps.push_back(node + "/" + step);
  }
  steps.insert(steps.end(), {"C/remove-temp-node", "cluster/verify"});
  return steps;
}

void survive(const TestbedOptions& options, const std::vector<std::string>& places) {
  Testbed testbed(options);
  testbed.up();
  std::set<std::string> kinds;
  const auto result = killed_at_each(testbed, {"upgrade", "--yes", testbed.plan()}, places, kinds);
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_same_end(testbed, options);
}

}  // namespace

TEST_SUITE_BEGIN("e2e: crash safety");

TEST_CASE("killed before and after every journal event: same result, one start per node") {
  survive(e2e::quick(), e2e::kill_points_of(tutorial_steps("A", "B"), {"before", "after"}));
}

TEST_CASE("slow: real servers, killed at random journal events: same result, one start per node") {
  auto options = e2e::quick();
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  const auto all = e2e::kill_points_of(tutorial_steps("A", "B"), {"before", "amid", "after"});
  CAPTURE(seed());
  survive(options, e2e::sample_of(all, 16, seed()));
}

TEST_CASE("real servers, killed at random times: same result, one start per node") {
  auto options = e2e::quick();
  options.from = Release::real("2.10");
  options.to = Release::real("newest");
  Testbed testbed(options);
  testbed.up();
  CAPTURE(seed());
  const auto result = e2e::killed_at_any_time(testbed, 6, seed());
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE(
    "slow: killed at every event of a failing upgrade: the node is recovered, and the run halts") {
  auto options = e2e::quick();
  options.accepted = {"target-differs", "target-crashed"};  // lets the binary reach a member
  Testbed testbed(options);
  testbed.up();
  const auto& before = options.from.version;
  testbed.change_plan(options.to.binary,
                      fake_server_binary(testbed, options.to.version, "echo no sky; exit 1"));
  testbed.change_plan("use: always,", "use: always, binary: " + options.from.binary.string() + ",");
  std::set<std::string> kinds;
  const auto result = killed_at_each(testbed,
                                     {"upgrade", "--yes", testbed.plan()},
                                     {"before step_failed A/restart-node",
                                      "after step_failed A/restart-node",
                                      "before recovery_started A",
                                      "after recovery_started A",
                                      "after step_started recover/A/revert-release",
                                      "after step_finished recover/A/revert-release",
                                      "after step_started recover/A/restart-node",
                                      "before step_finished recover/A/restart-node",
                                      "before recovery_finished A",
                                      "after recovery_finished A",
                                      "before run_paused"},
                                     kinds);
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  for (const auto* node : {"A", "B"}) {
    CHECK(testbed.version(node) == before);
    CHECK(testbed.varz(node)["routes"].integer() > 0);
  }
  CHECK(testbed.starts("A", before) == 2);  // by `natsctl up`, and by its recovery
  CHECK(testbed.starts("B", before) == 1);
}

TEST_CASE("slow: killed at every event of a pause, an interrupt, a resume and a rollback") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  pause_with_temp_node(testbed);
  std::set<std::string> kinds;
  const auto done =
      killed_at_each(testbed, {"resume"}, {"before run_resumed", "after run_resumed"}, kinds);
  CAPTURE(done.text);
  REQUIRE(done.exit_code == 0);
  const auto back = killed_at_each(testbed,
                                   {"rollback", "--yes"},
                                   {"before request_received",
                                    "after request_received",
                                    "after step_started C/add-temp-node",
                                    "after recovery_started B",
                                    "after step_waiting recover/B/restart-node",
                                    "before step_finished recover/B/restart-node",
                                    "before recovery_finished B",
                                    "after recovery_finished B",
                                    "after step_finished recover/A/revert-release",
                                    "before step_finished recover/C/remove-temp-node",
                                    "before run_finished"},
                                   kinds);
  CAPTURE(back.text);
  CHECK(support::ended_with(back, run::Reason::rolled_back));
  for (const auto& node : options.members) {
    CHECK(testbed.version(node) == options.from.version);
    CHECK(testbed.starts(node, options.from.version) == 2);
    CHECK(testbed.starts(node, options.to.version) == 1);
  }
  CHECK_FALSE(testbed.answers("C"));
}

TEST_SUITE_END();
