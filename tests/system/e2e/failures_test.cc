// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "run/journal.h"
#include "run/run_state.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"
#include "tests/system/faults/small_disk/small_disk.h"

#include <csignal>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::NatsctlProcess;
using e2e::Testbed;
using e2e::TestbedOptions;
using e2e::wait_for_step;
using support::Release;

// Reproduces each row of the failure table.
namespace {

TestbedOptions three(const Release& from, const Release& to) {
  auto options = e2e::quick();
  options.members = {"A", "B", "D"};
  options.from = from;
  options.to = to;
  return options;
}

TestbedOptions three_real() {
  return three(Release::real("2.9"), Release::real("2.10"));
}

void check_untouched(const Testbed& testbed, const std::map<std::string, std::string>& ids) {
  CHECK(testbed.server_ids() == ids);
  CHECK_FALSE(testbed.answers("C"));
}

void check_first_recovered(const Testbed& testbed,
                           const TestbedOptions& options,
                           const std::string& first) {
  for (const auto& node : options.members) {
    CAPTURE(node);
    CHECK(testbed.version(node) == options.from.version);
    CHECK(testbed.varz(node)["routes"].integer() > 0);
    CHECK(testbed.starts(node, options.from.version) == (node == first ? 2 : 1));
  }
}

}  // namespace

TEST_SUITE_BEGIN("e2e: failures");

// No old server serves these clients, so nothing shows that a downgrade would help. Here it would not.
TEST_CASE("a restarted server that rejects existing clients pauses the run: exit 5") {
  auto options = three_real();
  options.stable_for = "2s";  // each of the three clients reconnects several times
  options.gate_timeout = "10s";
  options.users =
      "authorization { users: [ { user: app, password: app }, { user: old, password: old } ] }\n"
      "no_auth_user: app\n";
  Testbed testbed(options);
  testbed.up();
  std::jthread clients([&](const std::stop_token& stop) {
    for (int i = 0; !stop.stop_requested(); ++i) {
      try {
        auto client = support::Wire::client(
            testbed.client_port("A"),
            fmt::format(R"({{"verbose":false,"user":"old","pass":"old","name":"client-{}"}})",
                        i % 3));
        client.send("PING");
        client.next();
      } catch (const std::exception&) {  // A is restarting
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(100));  // reconnect interval
    }
  });
  for (const auto& node : options.members) {
    auto config = testbed.config_of(node);
    const std::string gone = ", { user: old, password: old }";
    testbed.file(node + ".conf", config.replace(config.find(gone), gone.size(), ""));
  }
  testbed.change_plan(
      "policy: {", "policy: { accept: [config-edited, 'disruptive-config-change:authorization'],");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "A: new authentication failures from 3 clients"));
  // The other members may be first: that depends on how many clients A has at the start.
  CHECK(testbed.version("A") == options.to.version);
  CHECK(testbed.starts("A", options.from.version) == 1);
}

TEST_CASE("missing disk space for the release is detected before any change: exit 3") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  const auto ids = testbed.server_ids();
  const auto disk = faults::SmallDisk::mount(testbed.path("state/B/releases"), 512UL * 1024);
  if (!disk) return support::skip(disk.error().what);
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(testbed.is_reported(result, "No space left on device"));
  CHECK(testbed.is_reported(result, "No server was restarted"));
  check_untouched(testbed, ids);
}

TEST_CASE("a binary replaced before its activation is rejected, and the old one serves: exit 5") {
  auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  const auto copy = testbed.path("nats-broker");
  std::filesystem::copy_file(options.to.binary, copy);
  testbed.change_plan(options.to.binary, copy);
  const auto result = upgrade_with_fault(testbed, "A/wait", [&] {
    for (const auto& file :
         {copy, testbed.path("state/A/releases/" + options.to.version) / "nats-server"}) {
      std::filesystem::remove(file);
      std::filesystem::copy_file(options.from.binary, file);
    }
  });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "sha256"));
  check_first_recovered(testbed, options, "");  // no server was stopped
}

TEST_CASE("a traffic gap above the plan's limit stops the run") {
  auto options = e2e::quick();
  options.plan = "probe: { rate: 20, subscribers: 1, max_gap: 1ms }\n";
  Testbed testbed(options);
  testbed.up();
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::messages_lost));
  CHECK(testbed.is_reported(result, "received nothing for"));
  CHECK(testbed.natsctl({"report"}).has("max gap"));
}

TEST_SUITE_END();
