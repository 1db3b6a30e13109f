// SPDX-License-Identifier: Apache-2.0

// What an operator sees in a terminal of 80 x 24, and whether its last lines lead on.
#include "base/process.h"
#include "base/text.h"
#include "output/terminal.h"
#include "tests/project_paths.h"
#include "tests/support/ended_with.h"
#include "tests/support/eventually.h"
#include "tests/support/findings.h"
#include "tests/support/own_network.h"
#include "tests/system/e2e/jetstream_client.h"
#include "tests/system/e2e/kills.h"
#include "tests/system/e2e/testbed.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <regex>

#include <doctest/doctest.h>

namespace {

using e2e::Testbed;

std::vector<std::string> lines_of_screen(const std::string& screen) {
  return base::split(base::trim(screen), '\n');
}

// Removes the lines that the live view has erased: "ESC [ N A", and then "ESC [ J".
std::string what_remains(const std::string& output) {
  static const std::regex erase("\x1b\\[([0-9]+)A\x1b\\[J");
  std::vector<std::string> lines;
  for (auto line : base::split(output, '\n')) {
    for (std::smatch found; std::regex_search(line, found, erase);) {
      lines.resize(lines.size() - std::stoul(found[1]));
      line = found.suffix();
    }
    lines.push_back(line);
  }
  return base::join(lines, "\n");
}

// Commands and paths are never broken.
void check_width(const std::string& screen) {
  for (const auto& line : lines_of_screen(screen)) {
    if (line.find("/natsctl-") == std::string::npos)
      CHECK_MESSAGE(output::columns(line) <= 80, line);
  }
}

}  // namespace

TEST_SUITE("e2e: screens") {
  TEST_CASE("a JetStream upgrade shows a plan of at most 24 lines and a six-line summary") {
    auto options = e2e::quick();
    options.members = {"A", "B", "D"};
    options.from = support::Release::real("2.9");
    options.to = support::Release::real("2.10");
    options.jetstream = true;
    const Testbed testbed(options);
    testbed.up();
    {
      e2e::JetStreamClient client(base::split(testbed.urls(), ','));
      client.make_stream("ORDERS", 3);
      client.make_stream("LOGS", 1, R"({"storage":"memory"})");
    }
    auto upgrade = testbed.natsctl_on_terminal({"upgrade", testbed.plan()});
    upgrade.expect("[y/N/r]");
    const auto before = upgrade.output();
    CAPTURE(before);
    CHECK(lines_of_screen(before).size() <= 24);
    CHECK(before.starts_with("natsctl: checking the cluster (read-only)\ndemo  " +
                             options.from.version + " → " + options.to.version));
    CHECK(before.find("LOGS is scaled to R3") != std::string::npos);
    CHECK(support::finds(before, "no-rollback"));
    CHECK(before.find("\nnote ") == std::string::npos);

    upgrade.type("y\n");
    REQUIRE_MESSAGE(upgrade.wait() == 0, upgrade.output());
    const auto all = what_remains(upgrade.output());
    CAPTURE(all);
    check_width(all);
    CHECK(all.find("started") == std::string::npos);
    const auto after = lines_of_screen(all.substr(all.rfind("\n\n")));
    REQUIRE(after.size() == 6);
    CHECK(std::ranges::all_of(options.members, [&](const auto& node) {
      return after[0].find("✓ " + node) != std::string::npos;
    }));
    CHECK(
        after[1].starts_with("demo runs " + options.to.version + " (was " + options.from.version));
    CHECK(after[2].ends_with("2 streams are complete"));
    CHECK(after[3].starts_with("Canary analysis: "));
    CHECK(after[4].starts_with("Way back: "));
    CHECK(after[5].ends_with("report.html"));
  }

  TEST_CASE("the demo balances its clients, loses no JetStream message, and keeps its reports") {
    support::in_own_network([] {
      const support::TempDir dir;
      const auto demo = base::run_command(
          {.argv = {support::in_project("examples/demo")},
           .timeout = std::chrono::minutes(6),
           .environment = {{"NATSCTL_BUILD", support::in_build(".")}, {"TMPDIR", dir.path()}}});
      REQUIRE(demo);
      CAPTURE(demo->output);
      CHECK(demo->ok());
      const auto line = demo->output.rfind("\nClients: A ");
      REQUIRE(line != std::string::npos);
      int on_a = 0;
      int on_b = 0;
      REQUIRE(std::sscanf(demo->output.c_str() + line, "\nClients: A %d, B %d", &on_a, &on_b) == 2);
      CHECK(on_a + on_b == 11);
      CHECK(std::max(on_a, on_b) <= 7);  // 1.2 times the mean, rounded up

      CHECK(demo->output.find("acknowledged messages: 0 lost") != std::string::npos);
      int reports = 0;
      for (const auto& file : std::filesystem::recursive_directory_iterator(dir.path()))
        reports += file.path().filename() == "report.html" ? 1 : 0;
      CHECK(reports == 2);
    });
  }
}
