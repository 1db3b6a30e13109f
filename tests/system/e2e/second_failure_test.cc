// SPDX-License-Identifier: Apache-2.0
#include "base/proc.h"
#include "tests/support/eventually.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <csignal>

#include <doctest/doctest.h>

namespace {

// An upgrade of A, B and D on real servers, which is suspended once A has been upgraded.
struct UpgradeAfterFirstServer {
  UpgradeAfterFirstServer() {
    testbed.up();
    testbed.kill_at("suspend step_started B/wait");
    upgrade = testbed.start_natsctl({"upgrade", testbed.plan(), "--yes"});
    upgrade->wait_until_suspended();
    testbed.kill_at({});
  }

  static e2e::TestbedOptions real_servers() {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    options.from = support::Release::real("2.9");
    options.to = support::Release::real("2.10");
    return options;
  }

  void stop(const std::string& node, int signal) const {
    const auto server = base::identify(testbed.pid_of(node));
    REQUIRE(server);
    ::kill(server->pid, signal);
    support::eventually(node + " has exited", [&] { return !base::is_alive(*server); });
  }

  e2e::CommandOutput finish() const {
    upgrade->signal(SIGCONT);
    return upgrade->wait();
  }

  const e2e::TestbedOptions options = real_servers();
  e2e::Testbed testbed{options};
  std::unique_ptr<e2e::NatsctlProcess> upgrade;
};

}  // namespace

TEST_SUITE("e2e: a second failure") {
  TEST_CASE_FIXTURE(UpgradeAfterFirstServer,
                    "a crash of an upgraded server pauses the run, and a rollback starts it") {
    const auto untouched = testbed.varz("B")["server_id"].text();
    stop("A", SIGSEGV);
    const auto paused = finish();
    CAPTURE(paused.text);
    CHECK(paused.exit_code == 5);
    CHECK(testbed.is_reported(paused, "A crashed (SIGSEGV) on " + options.to.version));
    CHECK(testbed.varz("B")["server_id"].text() == untouched);

    const auto rollback = testbed.natsctl({"rollback", "--yes"});
    CAPTURE(rollback.text);
    CHECK(rollback.exit_code == 0);
    CHECK(testbed.version("A") == options.from.version);
  }

  TEST_CASE_FIXTURE(
      UpgradeAfterFirstServer,
      "an operator's restart of an upgraded server is reported, and the run continues") {
    stop("A", SIGINT);
    testbed.manual_start("A", options.to.binary);
    const auto result = finish();
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(testbed.is_reported(result, "A was shut down outside of this run"));
  }

  TEST_CASE_FIXTURE(UpgradeAfterFirstServer,
                    "a crash of an unchanged server is reported, and the run continues") {
    stop("D", SIGKILL);
    testbed.manual_start("D", options.from.binary);
    const auto result = finish();
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    CHECK(testbed.is_reported(result, "During the run, D "));
    CHECK(testbed.version("D") == options.to.version);
  }
}
