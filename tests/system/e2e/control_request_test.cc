// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

// Starts an upgrade and returns once one of the members runs the new release; D is the third
// member.
std::unique_ptr<e2e::NatsctlProcess> upgrade_until_one_is_done(const Testbed& testbed,
                                                               const TestbedOptions& setup) {
  auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually(
      "a member runs the release",
      [&] {
        return running->ended() ||
               std::any_of(setup.members.begin(), setup.members.end(), [&](const auto& node) {
                 return testbed.version(node) == setup.to.version;
               });
      },
      std::chrono::seconds(60));
  return running;
}

int upgraded(const Testbed& testbed, const TestbedOptions& setup) {
  return static_cast<int>(
      std::count_if(setup.members.begin(), setup.members.end(), [&](const auto& node) {
        return testbed.version(node) == setup.to.version;
      }));
}

void check_as_before(const Testbed& testbed, const TestbedOptions& setup) {
  for (const auto& node : setup.members) {
    CAPTURE(node);
    CHECK(testbed.version(node) == setup.from.version);
    CHECK(testbed.varz(node)["routes"].integer() > 0);
    CHECK(testbed.starts(node, setup.to.version) <= 1);
    CHECK_FALSE(std::filesystem::exists(testbed.lease_of(node)));
  }
  CHECK_FALSE(testbed.answers("C"));
  CHECK_FALSE(std::filesystem::exists(testbed.path("state/C")));
}

TestbedOptions three_brokers() {
  TestbedOptions setup;
  setup.members = {"A", "B", "D"};
  return setup;
}

}  // namespace

TEST_SUITE_BEGIN("e2e: control requests");

TEST_CASE(
    "slow: pause exits with 4 between two nodes, abort with 0 after removing the temporary node") {
  const auto setup = three_brokers();
  Testbed testbed(setup);
  testbed.up();
  CHECK(testbed.natsctl({"pause"}).exit_code == 2);  // there is no run yet
  auto running = upgrade_until_one_is_done(testbed, setup);
  const auto asked = testbed.natsctl({"pause"});
  CHECK(asked.exit_code == 0);
  CHECK(asked.has("natsctl resume 2"));
  const auto paused = running->wait();
  CAPTURE(paused.text);
  REQUIRE(support::ended_with(paused, run::Reason::paused));
  CHECK(upgraded(testbed, setup) == 1);
  CHECK(testbed.answers("C"));
  const auto again = testbed.natsctl({"pause"});
  CHECK(again.exit_code == 2);
  CHECK(again.has("is already paused"));

  const auto aborted = testbed.natsctl({"abort"});
  CAPTURE(aborted.text);
  CHECK(support::ended_with(aborted, run::Reason::aborted));
  CHECK(aborted.has("is on " + setup.to.version));
  CHECK(upgraded(testbed, setup) == 1);
  CHECK_FALSE(testbed.answers("C"));
  CHECK_FALSE(std::filesystem::exists(testbed.path("state/C")));
  for (const auto* options : {"pause", "abort", "resume"}) {
    const auto late = testbed.natsctl({options});
    CHECK(late.exit_code == 2);
    CHECK(late.has("has already finished: the run was aborted"));
  }
  // A new run can upgrade the remaining members.
  CHECK(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  CHECK(upgraded(testbed, setup) == 3);
}

TEST_CASE("slow: a live run handles abort and rollback requests") {
  const auto setup = three_brokers();
  Testbed testbed(setup);
  testbed.up();
  auto running = upgrade_until_one_is_done(testbed, setup);
  CHECK(testbed.natsctl({"rollback", "--yes"}).exit_code == 0);
  const auto back = running->wait();
  CAPTURE(back.text);
  CHECK(support::ended_with(back, run::Reason::rolled_back_elsewhere));
  check_as_before(testbed, setup);

  auto second = upgrade_until_one_is_done(testbed, setup);
  CHECK(testbed.natsctl({"abort"}).exit_code == 0);
  const auto aborted = second->wait();
  CAPTURE(aborted.text);
  CHECK(support::ended_with(aborted, run::Reason::aborted_elsewhere));
  CHECK_FALSE(testbed.answers("C"));
  CHECK(upgraded(testbed, setup) >= 1);
}

TEST_CASE("real servers are rolled back one at a time under traffic after a successful upgrade") {
  TestbedOptions setup;
  setup.from = Release::real("2.9");
  setup.to = Release::real("2.10");
  setup.plan = "probe: { rate: 50, subscribers: 2, max_gap: 30s }\n";
  Testbed testbed(setup);
  testbed.up();
  const auto there = testbed.natsctl({"upgrade", "--yes", testbed.plan()});
  REQUIRE_MESSAGE(there.exit_code == 0, there.text);
  const auto result = testbed.natsctl({"rollback", "--yes"});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::rolled_back));
  check_as_before(testbed, setup);
  CHECK(testbed.natsctl({"report"}).has("handover subscribers lost 0"));
  const auto page = testbed.path("report.html");
  const auto junit = testbed.path("report.xml");
  CHECK(testbed.natsctl({"report", "--html", page, "--junit", junit}).exit_code == 0);
  CHECK(std::filesystem::exists(page));
  CHECK(std::filesystem::exists(junit));
  const auto again = testbed.natsctl({"rollback", "--yes"});
  CHECK(again.exit_code == 2);
  CHECK(again.has("no upgraded nodes to roll back"));
}

TEST_CASE("a rollback without the previous release is rejected and changes nothing") {
  const TestbedOptions setup;
  Testbed testbed(setup);
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  const auto ids = testbed.server_ids();
  std::filesystem::remove_all(testbed.path("state/A/releases/" + setup.from.version));
  const auto result = testbed.natsctl({"rollback", "--yes"});
  CAPTURE(result.text);
  CHECK(result.exit_code == run::kRefused);
  CHECK(support::finds(result.text, "rollback-impossible", "A"));
  CHECK(result.has(setup.from.version));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE("slow: a rollback shows what it will do and asks, and a dry run changes nothing") {
  const TestbedOptions setup;
  Testbed testbed(setup);
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  const auto ids = testbed.server_ids();
  const auto lines = testbed.journal_lines();
  const auto change = setup.to.version + " → " + setup.from.version;
  const auto dry_run = testbed.natsctl({"rollback", "--dry-run"});
  CHECK(dry_run.exit_code == 0);
  CHECK_MESSAGE(dry_run.has(change), dry_run.text);
  CHECK(testbed.natsctl({"rollback"}).exit_code == run::kUsageError);  // nobody can be asked
  auto declined = testbed.natsctl_on_terminal({"rollback"});
  declined.expect("Roll back? [y/N]");
  CHECK(declined.output().find(change) != std::string::npos);
  declined.type("\n");
  CHECK(declined.wait() == run::kRefused);
  CHECK(testbed.server_ids() == ids);
  CHECK(testbed.journal_lines() == lines);

  auto confirmed = testbed.natsctl_on_terminal({"rollback"});
  confirmed.expect("[y/N]");
  confirmed.type("y\n");
  CHECK_MESSAGE(confirmed.wait() == 0, confirmed.output());
  check_as_before(testbed, setup);
}

TEST_CASE("a rollback stops no server whose config only the previous binary can judge") {
  const TestbedOptions setup;
  Testbed testbed(setup);
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  const auto ids = testbed.server_ids();
  const auto kept = testbed.path("state/A/releases/" + setup.from.version) / "nats-server";
  std::filesystem::remove(kept);
  REQUIRE(base::write_file(kept, "#!/bin/sh\necho 'unknown field \"novelty\"'; exit 1\n"));
  std::filesystem::permissions(kept, std::filesystem::perms::owner_all);
  const auto result = testbed.natsctl({"rollback", "--yes"});
  CAPTURE(result.text);
  CHECK(result.exit_code == run::kRefused);
  CHECK(support::finds(result.text, "config-rejected", "A"));
  CHECK(testbed.server_ids() == ids);
}

TEST_CASE(
    "slow: a rollback does not exit with 0 if an application that it has disconnected is gone") {
  const TestbedOptions setup;
  Testbed testbed(setup);
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  const auto never_reconnects =
      support::Wire::client(testbed.client_port("A"), R"({"verbose":false,"name":"billing"})");
  const auto result = testbed.natsctl({"rollback", "--yes"});
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::clients_missing));
  CHECK(result.has("have not returned: billing"));
  CHECK_FALSE(result.has("natsctl upgrade"));
  check_as_before(testbed, setup);
}

TEST_SUITE_END();
