// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/wire.h"
#include "tests/system/e2e/kills.h"

#include <csignal>

#include <doctest/doctest.h>

// An upgrade survives the loss of the laptop, and anybody can finish it (I27, I28).
namespace {

using run::Reason;

struct TwoOperators {
  using Words = std::vector<std::string>;

  explicit TwoOperators(e2e::TestbedOptions settings = e2e::quick())
      : options(std::move(settings)) {
    testbed.up();
  }

  Words upgrade(const Words& more = {}) const {
    Words words = {"upgrade", "--yes", testbed.plan()};
    words.insert(words.end(), more.begin(), more.end());
    return words;
  }

  e2e::CommandOutput first(Reason expected, const Words& words) const {
    auto result = testbed.natsctl(words);
    const int exit_code = exit_code_of(expected);
    const bool names_reason = expected != Reason::succeeded && expected != Reason::findings;
    REQUIRE_MESSAGE(
        (names_reason ? support::ended_with(result, expected) : result.exit_code == exit_code),
        result.text);
    return result;
  }

  e2e::CommandOutput colleague(Reason expected, Words words) const {
    words.insert(words.begin(), {"--state-dir", testbed.path("colleague")});
    return first(expected, words);
  }

  const e2e::TestbedOptions options;
  e2e::Testbed testbed{options};
};

}  // namespace

TEST_SUITE_BEGIN("e2e: take-over");

TEST_CASE("a server in lame duck mode restarts without natsctl, and another operator takes over") {
  auto options = e2e::quick();
  options.grace = "3s";
  TwoOperators site(options);
  auto& testbed = site.testbed;
  std::vector<support::Wire> clients;  // without one, a server exits at once
  for (const auto* node : {"A", "B"})
    clients.push_back(support::Wire::client(testbed.client_port(node)));
  const auto running = testbed.start_natsctl(site.upgrade());
  wait_for_step(testbed, *running, "A/restart-node");
  support::eventually("A is in lame duck mode", [&] {
    return base::read_file(testbed.path("state/A/server.log"))->find("Entering lame duck") !=
           std::string::npos;
  });
  running->signal(SIGKILL);
  running->wait();
  support::eventually("A is back", [&] { return testbed.version("A") == options.to.version; });
  clients.clear();

  const auto run = testbed.newest_run().filename().string();
  for (const auto* command : {"status", "check"})
    CHECK(site.colleague(Reason::succeeded, {command, testbed.plan()}).has(run));
  move_leases_to(testbed, "laptop");
  CHECK(support::finds(site.colleague(Reason::findings, {"check", testbed.plan()}).text,
                       "run-in-progress"));
  CHECK(site.colleague(Reason::locked, site.upgrade()).has("--take-over"));
  site.colleague(Reason::succeeded, site.upgrade({"--take-over"}));

  const auto ids = testbed.server_ids();
  site.first(Reason::superseded, {"rollback"});
  for (const auto* command : {"resume", "abort", "rollback"})
    CHECK(site.first(Reason::usage_error, {command}).has("taken over"));
  CHECK(testbed.server_ids() == ids);
  check_same_end(testbed, options);
}

TEST_CASE("the same command finishes a run that is killed and loses its journal in each phase") {
  TwoOperators site;
  for (const auto* place : {"after step_started C/add-temp-node",
                            "before step_finished A/move-clients",
                            "before step_finished A/activate-release",
                            "before step_finished A/restart-node",
                            "after step_started A/compare-interest",
                            "before step_finished B/restart-node",
                            "after step_started C/remove-temp-node",
                            "after step_started cluster/verify"}) {
    CAPTURE(place);
    run_until(site.testbed, site.upgrade(), place);
    lose_journals(site.testbed, site.options);
  }
  site.first(Reason::succeeded, site.upgrade());
  check_same_end(site.testbed, site.options);
}

TEST_CASE("slow: the temporary node exits when its TTL expires, and resume starts it again") {
  TwoOperators site;
  auto& testbed = site.testbed;
  testbed.change_plan("use: always,", "use: always, ttl: 5s,");
  run_until(testbed, site.upgrade(), "after step_started B/wait");
  support::eventually(
      "C and its config are gone",
      [&] {
        return !testbed.answers("C") && !std::filesystem::exists(testbed.path("state/C/C.conf"));
      },
      std::chrono::seconds(40));
  CHECK(site.first(Reason::succeeded, {"resume"}).has("C/add-temp-node"));
  check_same_end(testbed, site.options);
}

TEST_SUITE_END();
