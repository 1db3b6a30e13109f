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

// Replaces the release by a binary that reports the right version and runs `instead`.
Testbed& with_fake_release(Testbed& testbed,
                           const TestbedOptions& options,
                           const std::string& instead) {
  testbed.change_plan(options.to.binary, fake_server_binary(testbed, options.to.version, instead));
  testbed.change_plan("use: always,", "use: always, binary: " + options.from.binary.string() + ",");
  return testbed;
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

TEST_CASE("a temporary node that does not join is removed without other changes: exit 3") {
  TestbedOptions options = three_real();
  options.gate_timeout = "4s";
  Testbed testbed(options);
  testbed.up();
  const auto ids = testbed.server_ids();
  const auto isolated = fake_server_binary(
      testbed,
      options.to.version,
      fmt::format("sed s/demo/alone/ \"$2\" > \"$2.alone\"; exec {} -c \"$2.alone\"",
                  options.to.binary.string()));
  testbed.change_plan("use: always,", "use: always, binary: " + isolated + ",");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(result.exit_code == 3);
  CHECK(testbed.is_reported(result, "No server was restarted"));
  CHECK(testbed.is_reported(result, "temp-node-joined"));
  check_untouched(testbed, ids);
  // Its remains do not prevent a temporary node with the right binary.
  testbed.change_plan("binary: " + isolated, "binary: " + options.to.binary.string());
  const auto added = testbed.natsctl({"add-temp-node", testbed.plan()});
  CAPTURE(added.text);
  CHECK(added.exit_code == 0);
  CHECK(testbed.natsctl({"remove-temp-node", testbed.plan()}).exit_code == 0);
  check_untouched(testbed, ids);
}

TEST_CASE("a temporary node that dies is started again: exit 0") {
  const auto options = three_real();
  Testbed testbed(options);
  testbed.up();
  const auto result = upgrade_with_fault(
      testbed, "A/activate-release", [&] { ::kill(testbed.pid_of("C"), SIGKILL); });
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  for (const auto& node : options.members) {
    CHECK(testbed.version(node) == options.to.version);
    CHECK(testbed.starts(node, options.to.version) == 1);
  }
  CHECK_FALSE(testbed.answers("C"));
}

TEST_CASE("another node dies: the node in progress serves, and the run can be resumed: exit 5") {
  auto options = three_real();
  options.gate_timeout = "6s";
  Testbed testbed(options);
  testbed.up();
  const auto result = upgrade_with_fault(
      testbed, "A/wait-for-reconnects", [&] { ::kill(testbed.pid_of("D"), SIGKILL); });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "D: no response: connection refused"));
  CHECK(testbed.is_reported(result, "D does not respond"));
  // A is not restarted for a failure of another node.
  CHECK(testbed.version("A") == options.to.version);
  CHECK(testbed.starts("A", options.to.version) == 1);
  CHECK(testbed.starts("B", options.from.version) == 1);
  CHECK(testbed.version("B") == options.from.version);
  testbed.up();  // D runs again, with the old release
  const auto resumed = testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(resumed.exit_code == 0);
  for (const auto& node : options.members)
    CHECK(testbed.starts(node, options.to.version) == 1);
}

TEST_CASE("slow: another node dies during a drain: the draining server keeps running: exit 5") {
  auto options = three(Release::real("2.10"), Release::real("newest"));
  options.grace = "3s";
  options.gate_timeout = "6s";
  options.users = e2e::two_accounts();
  options.plan = "system_auth: { user: sys, password_file: sys.password }\n";
  Testbed testbed(options);
  testbed.file("sys.password", "sesame\n");
  testbed.up();
  const auto ids = testbed.server_ids();
  // These clients ignore lame duck notifications, so natsctl waits for the grace period. A has the
  // fewest and is the first.
  std::vector<support::Wire> clients;
  for (const auto* node : {"A", "B", "B", "D", "D"})
    clients.push_back(support::Wire::client(testbed.client_port(node)));
  const auto result =
      upgrade_with_fault(testbed, "A/move-clients", [&] { ::kill(testbed.pid_of("D"), SIGKILL); });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "A was not stopped: timed out"));
  CHECK(testbed.server_ids().at("A") == ids.at("A"));
  clients.clear();  // they do not reconnect
  testbed.up();     // D runs again
  const auto resumed = testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(resumed.exit_code == 0);
}

TEST_CASE("a node restarted outside the run is not changed: exit 5") {
  auto options = e2e::quick();
  options.grace = "20s";
  Testbed testbed(options);
  testbed.up();
  const auto client =
      support::Wire::client(testbed.client_port("B"));  // keeps it running that long
  const auto result = upgrade_with_fault(
      testbed, "A/wait-for-reconnects", [&] { ::kill(testbed.pid_of("B"), SIGUSR2); });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "lame duck mode, which this run did not request"));
  CHECK(testbed.version("A") == options.to.version);
  CHECK(testbed.version("B") == options.from.version);
}

TEST_CASE("a release that runs as another version than it reports is reverted: exit 5") {
  auto options = three_real();
  options.members = {"A", "B"};
  options.gate_timeout = "4s";
  Testbed testbed(options);
  testbed.up();
  with_fake_release(testbed, options, "exec " + options.from.binary.string() + " \"$@\"");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result,
                            "runs " + options.from.version + ", expected " + options.to.version));
  CHECK(testbed.version("A") == options.from.version);
  CHECK(testbed.starts("B", options.from.version) == 1);
}

TEST_CASE("a release that starts healthy but without routes is reverted: exit 5") {
  auto options = three_real();
  options.members = {"A", "B"};
  options.gate_timeout = "4s";
  Testbed testbed(options);
  testbed.up();
  with_fake_release(
      testbed,
      options,
      fmt::format("sed 's/name: demo/name: alone/' \"$2\" > \"$2.alone\"; exec {} -c \"$2.alone\"",
                  options.to.binary.string()));
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "cluster name is 'alone'"));
  check_first_recovered(testbed, options, "A");
}

TEST_CASE("a release that rejects existing clients is reverted: exit 5") {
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
  testbed.change_plan("policy: {", "policy: { accept: ['config-change:authorization'],");
  const auto result = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "A: new authentication failures of 3 clients"));
  // The other members may be first: that depends on how many clients A has at the start.
  CHECK(testbed.version("A") == options.from.version);
  CHECK(testbed.starts("A", options.from.version) == 2);
}

TEST_CASE("unresponsive monitoring of a node halts the run: exit 5") {
  auto options = three_real();
  options.gate_timeout = "5s";
  Testbed testbed(options);
  testbed.up();
  const auto frozen = testbed.pid_of("D");
  const auto result = upgrade_with_fault(testbed, "B/wait", [&] { ::kill(frozen, SIGSTOP); });
  ::kill(frozen, SIGCONT);
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(testbed.is_reported(result, "D: "));
  CHECK(testbed.version("A") == options.to.version);
  CHECK(testbed.starts("D", options.to.version) == 0);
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

TEST_CASE("a server that somebody else replaces during its turn is reported and kept") {
  TestbedOptions options = three_real();
  options.members = {"A", "B"};
  options.gate_timeout = "4s";
  Testbed testbed(options);
  testbed.up();
  std::string id;
  const auto result = upgrade_with_fault(testbed, "A/restart-node", [&] {
    kill_server(testbed, "A");
    testbed.manual_start("A", Release::real("newest").binary);
    support::eventually("A is back", [&] { return testbed.answers("A"); });
    id = testbed.varz("A")["server_id"].text();
  });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::recovery_failed));
  CHECK(testbed.is_reported(result, "the server was restarted outside this run"));
  CHECK(testbed.varz("A")["server_id"].text() == id);
  CHECK(testbed.version("B") == options.from.version);
}

TEST_CASE("a second interrupt stops natsctl immediately, and the run can be resumed") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  auto client = std::make_unique<support::Wire>(support::Wire::client(testbed.client_port("A")));
  auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  wait_for_step(testbed, *running, "A/restart-node");  // delayed by the connected client
  running->signal(SIGINT);
  running->signal(SIGTERM);
  const auto result = running->wait();
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::interrupted));
  CHECK(testbed.is_reported(result, "while upgrading A"));
  CHECK(result.has("natsctl resume 2"));
  // The client moves to the other server, as a client library does.
  client = std::make_unique<support::Wire>(support::Wire::client(testbed.client_port("B")));
  const auto resumed = testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(resumed.exit_code == 0);
  for (const auto& node : options.members)
    CHECK(testbed.starts(node, options.to.version) == 1);
}

TEST_CASE("the deadline pauses the run between two nodes") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  const auto result = testbed.natsctl({"upgrade", "--yes", "--deadline", "1ms", testbed.plan()});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::deadline_exceeded));
  for (const auto& node : options.members)
    CHECK(testbed.version(node) == options.from.version);
  CHECK(result.has("natsctl resume 2"));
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
