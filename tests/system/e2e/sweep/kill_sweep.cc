// SPDX-License-Identifier: Apache-2.0

// Kills natsctl with SIGKILL at every journal record of an upgrade: before, during and after its
// write. Each place has its own upgrade, which is resumed; its final state is compared with that of
// an uninterrupted one. The second form deletes the journal after each kill, and repeats the command.
#include "tests/system/e2e/kills.h"

#include <cstdio>

#include <doctest/doctest.h>

using e2e::Testbed;
using e2e::TestbedOptions;
using support::Release;

namespace {

enum class Journal { kept, lost };

std::vector<std::string> all_kill_points(const TestbedOptions& options, Journal journal) {
  Testbed testbed(options);
  testbed.up();
  REQUIRE(testbed.natsctl({"upgrade", "--yes", testbed.plan()}).exit_code == 0);
  // The three moments of a record differ only in the journal.
  if (journal == Journal::lost) return e2e::kill_points_of(e2e::steps_of(testbed), {"before"});
  return e2e::kill_points_of(e2e::steps_of(testbed), {"before", "amid", "after"});
}

void sweep(const TestbedOptions& options, Journal journal) {
  int number = 0;
  for (const auto& place : all_kill_points(options, journal)) {
    CAPTURE(place);
    Testbed testbed(options);
    testbed.up();
    std::set<std::string> kinds;
    const std::vector<std::string> upgrade = {"upgrade", "--yes", testbed.plan()};
    if (journal == Journal::lost) {
      run_until(testbed, upgrade, place);
      lose_journals(testbed, options);
    }
    const auto result = journal == Journal::lost ? testbed.natsctl(upgrade)
                                                 : killed_at_each(testbed, upgrade, {place}, kinds);
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    check_same_end(testbed, options);
    std::printf("%3d  %s\n", ++number, place.c_str());
    std::fflush(stdout);
  }
}

// Kills at random moments, with other seeds than the regular test.
void at_any_time(const TestbedOptions& options, Journal journal) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    Testbed testbed(options);
    testbed.up();
    const auto result = e2e::killed_at_any_time(testbed, 8, seed, [&] {
      if (journal == Journal::lost) lose_journals(testbed, options);
    });
    CAPTURE(result.text);
    CHECK(result.exit_code == 0);
    check_same_end(testbed, options);
    std::printf("seed %u\n", seed);
    std::fflush(stdout);
  }
}

TestbedOptions real_servers() {
  auto options = e2e::quick();
  options.from = Release::real("2.9");
  options.to = Release::real("2.10");
  return options;
}

}  // namespace

TEST_CASE("brokers are upgraded although natsctl is killed at any event") {
  sweep(e2e::quick(), Journal::kept);
  at_any_time(e2e::quick(), Journal::kept);
}

TEST_CASE("real servers are upgraded although natsctl is killed at any event") {
  sweep(real_servers(), Journal::kept);
  at_any_time(real_servers(), Journal::kept);
}

TEST_CASE("brokers are upgraded although natsctl is killed and loses its journal") {
  sweep(e2e::quick(), Journal::lost);
  at_any_time(e2e::quick(), Journal::lost);
}

TEST_CASE("real servers are upgraded although natsctl is killed and loses its journal") {
  sweep(real_servers(), Journal::lost);
  at_any_time(real_servers(), Journal::lost);
}
