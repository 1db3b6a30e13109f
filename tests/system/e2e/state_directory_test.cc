// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "base/process.h"
#include "run/journal.h"
#include "run/run_state.h"
#include "tests/project_paths.h"
#include "tests/skip.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/faults/small_disk/small_disk.h"

#include <algorithm>
#include <csignal>

#include <doctest/doctest.h>
#include <fmt/format.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

// Changes to the journal, disk, host and cluster of a run between two natsctl processes.
TEST_SUITE_BEGIN("e2e: crash safety");

TEST_CASE("a truncated last journal line is dropped, and a corrupt earlier line is an error") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  pause_with_temp_node(testbed);
  const auto journal = testbed.newest_run() / "journal.jsonl";
  const auto whole = *base::read_file(journal);
  const auto ids = testbed.server_ids();

  auto damaged = whole;
  const auto third = damaged.find("\"step_started\"");
  damaged[third + 1] = 'X';
  REQUIRE(base::write_file(journal, damaged));
  const auto line = std::count(whole.begin(), whole.begin() + static_cast<long>(third), '\n') + 1;
  for (const auto* command : {"resume", "abort", "rollback"}) {
    const auto refused = testbed.natsctl({command});
    CAPTURE(refused.text);
    CHECK(support::ended_with(refused, run::Reason::journal_failed));
    CHECK(refused.has(fmt::format("journal.jsonl:{}", line)));
  }
  CHECK(testbed.server_ids() == ids);

  REQUIRE(base::write_file(journal, whole + whole.substr(0, 40)));
  const auto result = testbed.natsctl({"resume"});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("a full journal disk completes the node in progress and starts no other") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  const auto disk = faults::SmallDisk::mount(testbed.path("natsctl-state"), 1024UL * 1024);
  if (!disk) return support::skip(disk.error().what);
  testbed.up();
  const auto all_serve = [&] {
    return std::all_of(options.members.begin(), options.members.end(), [&](const auto& node) {
      return testbed.answers(node);
    });
  };
  const auto result =
      upgrade_with_fault(testbed, "A/restart-node", [&] { REQUIRE((*disk)->fill()); });
  CAPTURE(result.text);
  CHECK(support::ended_with(result, run::Reason::step_failed));
  CHECK(result.has("No space left on device; free up disk space"));
  CHECK(result.has("natsctl resume 2"));
  CHECK(all_serve());
  const auto then = testbed.server_ids();

  const auto still_full = testbed.natsctl({"resume"});
  CAPTURE(still_full.text);
  CHECK(support::ended_with(still_full, run::Reason::step_failed));
  CHECK(testbed.server_ids() == then);
  (*disk)->free_space();
  const auto resumed = testbed.natsctl({"resume"});
  CAPTURE(resumed.text);
  CHECK(resumed.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("resume on another host is rejected while leases may be live, and then takes them over") {
  const auto options = e2e::quick();
  Testbed testbed(options);
  testbed.up();
  auto running = testbed.start_natsctl({"upgrade", "--yes", testbed.plan()});
  support::eventually("the nodes are locked", [&] { return testbed.answers("C"); });
  running->signal(SIGSTOP);  // or it could finish, and release its leases
  const auto copy = testbed.path("copied-state").string();
  std::filesystem::copy(
      testbed.path("natsctl-state"), copy, std::filesystem::copy_options::recursive);
  // The first process is still running, even if another one has a copy of its journal.
  const auto both = testbed.natsctl({"--state-dir", copy, "resume"});
  CAPTURE(both.text);
  CHECK(support::ended_with(both, run::Reason::locked));
  // Another operator has a plan elsewhere, next to which natsctl keeps its files.
  std::filesystem::create_directory(testbed.path("other"));
  auto text = *base::read_file(testbed.plan());
  for (auto at = text.find("config: "); at != std::string::npos; at = text.find("config: ", at + 1))
    text.insert(at + std::string("config: ").size(), "../");
  const auto plan = testbed.file("other/plan.yaml", text);
  const auto other =
      testbed.natsctl({"--state-dir", testbed.path("others"), "upgrade", "--yes", plan});
  CAPTURE(other.text);
  CHECK(support::ended_with(other, run::Reason::locked));
  running->signal(SIGKILL);
  running->wait();

  std::filesystem::remove_all(copy);
  std::filesystem::copy(
      testbed.path("natsctl-state"), copy, std::filesystem::copy_options::recursive);
  move_leases_to(testbed, "another-machine");
  const auto refused = testbed.natsctl({"--state-dir", copy, "resume"});
  CAPTURE(refused.text);
  CHECK(support::ended_with(refused, run::Reason::locked));
  CHECK(refused.has("another-machine"));
  CHECK(refused.has("--take-over"));
  const auto result = testbed.natsctl({"--state-dir", copy, "resume", "--take-over"});
  CAPTURE(result.text);
  CHECK(result.exit_code == 0);
  check_same_end(testbed, options);
}

TEST_CASE("slow: printed commands keep the credential options, and work in any directory") {
  auto options = e2e::quick();
  options.users = e2e::two_accounts();
  options.plan = "hooks: { before_node: 'test -n \"$READY\"' }\n";
  Testbed testbed(options);
  testbed.up();
  std::filesystem::create_directory(testbed.path("my dir"));
  testbed.file("my dir/password", "sesame\n");
  const auto in = [](const std::string& directory, const std::string& line) {
    const auto result = base::run_command({.argv = {"sh",
                                                    "-c",
                                                    "cd \"$0\" && PATH=$1:$PATH && " + line,
                                                    directory,
                                                    support::in_build("")},
                                           .timeout = std::chrono::minutes(3)});
    REQUIRE(result);
    return *result;
  };
  const auto printed = [](const base::CommandResult& result, const std::string& start) {
    const auto at = result.output.rfind(" " + start);
    REQUIRE_MESSAGE(at != std::string::npos, result.output);
    return result.output.substr(at, result.output.find('\n', at) - at);
  };
  const auto failed = in(testbed.path("my dir"),
                         "natsctl upgrade ../plan.yaml --yes --state-dir runs --system-user sys "
                         "--system-password-file=password");
  const auto aborted = in("/", printed(failed, "natsctl abort"));
  const auto repeated = in("/", printed(aborted, "natsctl upgrade"));
  const auto resumed = in("/", "READY=yes " + printed(repeated, "natsctl resume"));
  CHECK_MESSAGE(resumed.ok(), resumed.output);
  CHECK_MESSAGE(resumed.output.find("password") == std::string::npos, resumed.output);
}

TEST_SUITE_END();
