// SPDX-License-Identifier: Apache-2.0

// natsctl_bench: measures natsctl's own resource usage.
//
//   natsctl_bench             all measurements, with their limits
//   natsctl_bench --write     same, and updates tests/bench/README.md
//   natsctl_bench --watching  only the monitoring measurements
//   natsctl_bench --quick     short: checks that each measurement works
#include "tests/bench/natsctl/cases.h"
#include "tests/bench/tables.h"
#include "tests/project_paths.h"
#include "tests/support/replace_part.h"

#include <cstdio>
#include <cstring>

// support::TempDir queries doctest whether a test has failed.
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

std::string seen(const bench::Figure& figure) {
  std::string text;
  for (const auto& [servers, value] : figure.by_servers) {
    if (!text.empty()) text += ", ";
    text += fmt::format("{:.{}f}", value, value < 10 ? 2 : 1);
    if (servers > 0) text += fmt::format(" with {}", servers);
  }
  return text;
}

std::string row(const bench::Figure& figure) {
  return fmt::format("| {} | {} | {} | {} | {} |\n",
                     figure.what,
                     figure.unit,
                     figure.at_most ? fmt::format("{:g}", *figure.at_most) : "–",
                     seen(figure),
                     !figure.at_most ? ""
                     : figure.met()  ? "met"
                                     : "**missed**");
}

std::string table(const std::vector<bench::Figure>& figures) {
  std::string text =
      "| figure | unit | goal | measured, by the number of servers | |\n|---|---|--:|---|---|\n";
  for (const auto& figure : figures)
    text += row(figure);
  return text;
}

}  // namespace

int main(int count, char** arguments) {
  const auto has_flag = [&](const char* word) {
    return count > 1 && std::strcmp(arguments[1], word) == 0;
  };
  try {
    const auto host = "Measured on " + bench::host() + ".\n\n";
    std::printf("%s", host.c_str());
    const auto extent = has_flag("--quick")      ? bench::Extent::quick
                        : has_flag("--watching") ? bench::Extent::watching
                                                 : bench::Extent::all;
    const auto figures = bench::own_cost(extent, [](const bench::Figure& figure) {
      std::printf("%s", row(figure).c_str());
      std::fflush(stdout);
    });
    const std::filesystem::path readme = support::in_project("tests/bench/README.md");
    if (has_flag("--write")) support::replace_part(readme, "own cost", host + table(figures));
    return 0;
  } catch (const std::exception& failed) {
    std::fprintf(stderr, "natsctl_bench: %s\n", failed.what());
    return 1;
  }
}
