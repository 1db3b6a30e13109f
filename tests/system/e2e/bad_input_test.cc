// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/ended_with.h"
#include "tests/support/findings.h"
#include "tests/support/server_process.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>
#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using e2e::TestbedOptions;

TEST_SUITE_BEGIN("e2e: bad input");

TEST_CASE("client commands parse the argument after -s URL as the subject") {
  const support::ServerProcess server({.release = support::Release::broker()});
  const Testbed testbed;
  const auto url = "127.0.0.1:" + std::to_string(server.port());
  const auto asked = testbed.natsctl({"request", "-s", url, "nobody.listens", "text"});
  CAPTURE(asked.text);
  CHECK(asked.exit_code == 1);  // no server answers: the arguments were valid
  CHECK(testbed.natsctl({"pub", "-s", url + "," + url, "news", "text"}).exit_code == 0);
  CHECK(testbed.natsctl({"pub", "-s", url, "-s", url, "news", "text"}).exit_code == 0);
}

TEST_SUITE_END();

TEST_SUITE_BEGIN("e2e: a bad release");

namespace {

// Upgrades to a binary that runs `instead` of the server: one node must be recovered, the other one
// unchanged.
void check_recovered(const std::string& instead, const std::string& expected_message) {
  TestbedOptions options;
  options.gate_timeout = "5s";
  options.accepted = {"target-differs", "target-crashed"};  // lets the binary reach a member
  Testbed testbed(options);
  testbed.up();
  const auto before = testbed.server_ids();
  testbed.change_plan(options.to.binary, fake_server_binary(testbed, options.to.version, instead));
  // The temporary node runs a working binary, because this test is about the members.
  testbed.change_plan("use: always,", "use: always, binary: " + options.from.binary.string() + ",");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  int restarted = 0;
  for (const auto& [node, id] : testbed.server_ids()) {
    CHECK(testbed.version(node) == options.from.version);
    CHECK(testbed.varz(node)["routes"].integer() > 0);
    if (id != before.at(node)) ++restarted;
  }
  CHECK(restarted == 1);
  const auto report = testbed.natsctl({"report"});
  CHECK(report.has("step-failed (exit code 5)"));
  CHECK(report.has(expected_message));
}

}  // namespace

TEST_CASE("a new binary that exits immediately is reverted, and other nodes are unchanged") {
  check_recovered("echo cannot open the sky; exit 1", "cannot open the sky");
}

TEST_SUITE_END();
