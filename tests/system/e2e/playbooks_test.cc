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

}  // namespace

TEST_SUITE_BEGIN("e2e: playbooks");

TEST_CASE("restart gives every member a new process with the same version, and loses nothing") {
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
  CHECK(back.has("this run did not change any server's version"));
}

TEST_SUITE_END();
