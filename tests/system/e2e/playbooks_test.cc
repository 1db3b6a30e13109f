// SPDX-License-Identifier: Apache-2.0

// The built-in playbooks other than upgrades, and their behavior on failure.
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <filesystem>

#include <doctest/doctest.h>

using e2e::CommandOutput;
using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

CommandOutput play(const Testbed& testbed, const std::string& playbook, const std::string& plan) {
  return testbed.natsctl({"upgrade", "--yes", "--playbook", playbook, plan});
}

// Writes a copy of a built-in playbook with short gates.
std::string with_short_soak(const Testbed& testbed, const std::string& name) {
  auto text = *base::read_file(support::in_project("playbooks/") + name + ".yaml");
  for (const auto* stable_for : {"stable_for: 2m", "stable_for: 1m"}) {
    const auto at = text.find(stable_for);
    if (at != std::string::npos)
      text.replace(at, std::string(stable_for).size(), "stable_for: 500ms");
  }
  return testbed.file(name + "-short.yaml", text);
}

}  // namespace

TEST_SUITE_BEGIN("e2e: playbooks");

TEST_CASE("restart: every member is another process of the same release, and nothing is lost") {
  TestbedOptions options;
  options.plan = "probe: { rate: 50, max_gap: 30s }\n";
  Testbed testbed(options);
  testbed.up();
  const auto refused = play(testbed, "restart", testbed.plan());  // the plan has a newer release
  CHECK(refused.exit_code == 3);
  CHECK(support::finds(refused.text, "wrong-playbook"));
  const auto before = testbed.server_ids();
  const auto result = play(testbed, "restart", testbed.before());
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  for (const auto& [node, id] : testbed.server_ids()) {
    CHECK(id != before.at(node));
    CHECK(testbed.version(node) == options.from.version);
  }
  const auto back = testbed.natsctl({"rollback", "--yes"});
  CHECK(back.exit_code == 2);
  CHECK(back.has("this run changed no release"));
}

TEST_CASE("a custom playbook that upgrades nothing does not succeed") {
  auto options = e2e::quick();
  options.gate_timeout = "3s";
  Testbed testbed(options);
  testbed.up();
  const auto playbook = testbed.file(
      "mine.yaml",
      "{ apiVersion: natsctl/v1, kind: Playbook, name: mine, steps: [stage-release] }");
  const auto result = play(testbed, playbook, testbed.plan());
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(result.has("on-target-version"));
}

TEST_CASE("a hook that fails or makes the config harmful restarts no server") {
  Testbed testbed(e2e::quick());
  testbed.up();
  const auto ids = testbed.server_ids();
  const auto hook = testbed.file("hook", "exit 1\n");
  testbed.change_plan("policy:", "hooks: { before_node: 'sh " + hook + "' }\npolicy:");
  const auto failed = play(testbed, "rolling", testbed.plan());
  CHECK_MESSAGE(support::ended_with(failed, run::Reason::step_failed), failed.text);
  CHECK(testbed.server_ids() == ids);

  testbed.file("hook", "echo 'max_payload: 64' >>\"${0%/*}/$NATSCTL_NODE.conf\"\n");
  const auto edited = testbed.natsctl({"resume"});
  CAPTURE(edited.text);
  CHECK(support::ended_with(edited, run::Reason::step_failed));
  CHECK(support::finds(edited.text, "config-change", "max_payload"));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE("the result names a temporary node that the playbook does not remove") {
  Testbed testbed(e2e::quick());
  testbed.up();
  REQUIRE(testbed.natsctl({"add-temp-node", testbed.plan()}).exit_code == 0);
  const auto result = play(testbed, "rolling", testbed.plan());
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  CHECK(testbed.is_reported(result, "The temporary node C still runs"));
}

TEST_CASE("slow: canary: the other nodes are upgraded only after a successful soak") {
  TestbedOptions options;
  options.members = {"A", "B", "D"};
  options.gate_timeout = "5s";
  Testbed testbed(options);
  testbed.up();
  const auto playbook = with_short_soak(testbed, "canary");
  // Another member is killed after the first one is upgraded.
  const auto hook = testbed.file("lose-d",
                                 "[ -e \"$0.done\" ] && exit 0\ntouch \"$0.done\"\nkill -9 " +
                                     std::to_string(testbed.pid_of("D")) + "\n");
  testbed.change_plan("policy:", "hooks: { after_node: 'sh " + hook + "' }\npolicy:");
  const auto bad = play(testbed, playbook, testbed.plan());
  CAPTURE(bad.text);
  CHECK(support::ended_with(bad, run::Reason::step_failed));
  CHECK(bad.has("D: connection refused"));
  CHECK(testbed.version("A") == options.to.version);
  CHECK(testbed.version("B") == options.from.version);
  testbed.manual_start("D", options.from.binary);
  const auto good = testbed.natsctl({"resume"});
  CAPTURE(good.text);
  CHECK(good.exit_code == 0);
  for (const auto* node : {"A", "B", "D"})
    CHECK(testbed.version(node) == options.to.version);
}

TEST_CASE("downgrade: to an older release and to no other") {
  TestbedOptions options;
  std::swap(options.from, options.to);
  Testbed testbed(options);
  testbed.up();
  CHECK(testbed.natsctl({"check", testbed.plan()}).has("--playbook downgrade"));
  const auto result = play(testbed, with_short_soak(testbed, "downgrade"), testbed.plan());
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  e2e::check_each_upgraded(testbed, options);
}

TEST_SUITE_END();
