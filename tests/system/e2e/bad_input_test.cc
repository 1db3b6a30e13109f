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

namespace {

// Checks in its destructor that no server was restarted and the temporary node is not running.
class UnchangedClusterGuard {
 public:
  explicit UnchangedClusterGuard(const Testbed& testbed)
      : testbed_(testbed), ids_(testbed.server_ids()) {}

  ~UnchangedClusterGuard() {
    CHECK(testbed_.server_ids() == ids_);
    CHECK_FALSE(testbed_.answers("C"));
  }

  UnchangedClusterGuard(const UnchangedClusterGuard&) = delete;
  UnchangedClusterGuard& operator=(const UnchangedClusterGuard&) = delete;

 private:
  const Testbed& testbed_;
  std::map<std::string, std::string> ids_;
};

}  // namespace

TEST_SUITE_BEGIN("e2e: bad input");

TEST_CASE("the argument after the servers of a client command is its subject") {
  const support::ServerProcess server({.release = support::Release::broker()});
  const Testbed testbed;
  const auto url = "127.0.0.1:" + std::to_string(server.port());
  const auto asked = testbed.natsctl({"request", "-s", url, "nobody.listens", "text"});
  CAPTURE(asked.text);
  CHECK(asked.exit_code == 1);  // no server answers: the arguments were valid
  CHECK(testbed.natsctl({"pub", "-s", url + "," + url, "news", "text"}).exit_code == 0);
  CHECK(testbed.natsctl({"pub", "-s", url, "-s", url, "news", "text"}).exit_code == 0);
}

TEST_CASE("a busy port of the temporary node is found before anything is touched") {
  Testbed testbed;
  testbed.up();
  const UnchangedClusterGuard untouched(testbed);
  support::ServerSettings settings;
  settings.port = testbed.client_port("C");
  const support::ServerProcess port_holder(settings);
  CHECK(testbed.natsctl({"check", testbed.plan()}).exit_code == 3);
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CHECK(result.exit_code == 3);
  CHECK(result.has(std::to_string(testbed.client_port("C"))));
}

TEST_CASE("client addresses that belong to each other's node are found, also with one port") {
  const Testbed testbed;
  const auto address = [&](const char* host, const char* node) {
    return fmt::format("{}:{}", host, testbed.client_port(node));
  };
  auto config = testbed.config_of("B");
  const auto own = address("127.0.0.1", "B");
  testbed.file("B.conf", config.replace(config.find(own), own.size(), address("127.0.0.2", "A")));
  testbed.change_plan(own, address("127.0.0.2", "A"));
  testbed.file("before.yaml", *base::read_file(testbed.plan()));
  testbed.up();
  testbed.change_plan("B, client: 127.0.0.2", "B, client: 127.0.0.1");
  testbed.change_plan("A, client: 127.0.0.1", "A, client: 127.0.0.2");
  const auto result = testbed.natsctl({"check", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(result.has("is that of B"));
}

TEST_SUITE_END();

TEST_SUITE_BEGIN("e2e: a bad release");

namespace {

// Upgrades to a binary that runs `instead` of the server: one node must be recovered, the other one
// unchanged.
void check_recovered(const std::string& instead, const std::string& expected_message) {
  TestbedOptions options;
  options.gate_timeout = "5s";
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
