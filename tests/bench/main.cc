// SPDX-License-Identifier: Apache-2.0

// bench: compares nats-broker with real nats-servers in several scenarios.
//
//   bench                            every scenario
//   bench one-to-one-16 churn        some
//   bench --write                    every one, and the tables of tests/bench/README.md
//   bench --quick                    small and short: proves that each scenario works
//   bench --only-broker --rounds 9   nats-broker only, e.g. under a profiler
#include "tests/bench/tables.h"
#include "tests/project_paths.h"
#include "tests/support/replace_part.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <iterator>
#include <stdexcept>

#include <sys/prctl.h>

// support::TempDir queries doctest whether a test has failed.
#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using bench::Effort;
using bench::Names;
using bench::Numbers;
using bench::Outcome;
using bench::Scenario;
using bench::Trial;
using support::Release;

struct BenchOptions {
  Effort effort;
  std::vector<std::string> names;
  bool write = false;
  bool only_broker = false;
};

BenchOptions read_arguments(int count, char** arguments) {
  BenchOptions options;
  for (int i = 1; i < count; ++i) {
    const std::string word = arguments[i];
    if (word == "--write") {
      options.write = true;
    } else if (word == "--quick") {
      options.effort = Effort::quick();
    } else if (word == "--only-broker") {
      options.only_broker = true;
    } else if (word == "--rounds" && i + 1 < count) {
      options.effort.rounds = std::max(1, std::stoi(arguments[++i]));
    } else {
      options.names.push_back(word);
    }
  }
  return options;
}

std::vector<const Scenario*> chosen(const std::vector<std::string>& names) {
  std::vector<const Scenario*> found;
  for (const Scenario& scenario : bench::scenarios()) {
    if (names.empty() || std::count(names.begin(), names.end(), scenario.name) > 0)
      found.push_back(&scenario);
  }
  if (!names.empty() && found.size() != names.size()) {
    std::string all;
    for (const Scenario& scenario : bench::scenarios())
      all += "\n  " + scenario.name + ": " + scenario.title;
    throw std::runtime_error("no such scenario; there are:" + all);
  }
  return found;
}

// Alternates between the releases in each round, so that load on the host affects all of them
// equally.
Outcome measure(const Scenario& scenario,
                const std::vector<Release>& releases,
                const Effort& effort) {
  std::vector<std::unique_ptr<Trial>> trials(releases.size());
  std::vector<std::vector<Numbers>> rounds(releases.size());
  const auto run_interleaved = [&](std::size_t begin, std::size_t end) {
    for (std::size_t i = begin; i < end; ++i)
      trials[i] = scenario.make(releases[i], effort);
    for (int round = 0; round < effort.rounds; ++round) {
      for (std::size_t i = begin; i < end; ++i) {
        if (trials[i]) rounds[i].push_back(trials[i]->round());
      }
    }
    for (std::size_t i = begin; i < end; ++i)
      trials[i].reset();
  };
  if (scenario.alternating) {
    run_interleaved(0, releases.size());
  } else {
    for (std::size_t i = 0; i < releases.size(); ++i)
      run_interleaved(i, i + 1);
  }
  Outcome outcome{&scenario, {}};
  for (const auto& all : rounds) {
    outcome.releases.push_back(all.empty() ? std::optional<Numbers>() : bench::medians(all));
  }
  return outcome;
}

void write_readme(const std::vector<Outcome>& outcomes,
                  const Names& names,
                  const std::string& host) {
  const std::filesystem::path readme = support::in_project("tests/bench/README.md");
  const std::string where = "Measured on " + host + ".\n\n";
  support::replace_part(readme, "bench", where + bench::ratio_table(outcomes));
  support::replace_part(readme, "results", where + bench::figure_table(outcomes, names));
}

int run(const BenchOptions& options) {
  std::vector<Release> releases = {Release::broker()};
  if (!options.only_broker) {
    releases.push_back(Release::real("2.9"));
    releases.push_back(Release::real("newest"));
  }
  Names names;
  for (const Release& release : releases)
    names.push_back(release.bundled ? "nats-broker" : "nats-server " + release.version);

  const std::string host = bench::host();
  fmt::print("{}\n", host);
  std::vector<Outcome> outcomes;
  for (const Scenario* scenario : chosen(options.names)) {
    outcomes.push_back(measure(*scenario, releases, options.effort));
    fmt::print("{}", bench::plain_text(outcomes.back(), names));
    std::fflush(stdout);
  }
  fmt::print("\n{}", bench::ratio_table(outcomes));
  if (options.write) write_readme(outcomes, names, host);
  return 0;
}

}  // namespace

int main(int count, char** arguments) {
  // Sends paced messages on time instead of up to 50 µs late.
  ::prctl(PR_SET_TIMERSLACK, 1UL);
  ::signal(SIGPIPE, SIG_IGN);  // a closed connection is reported as an error instead
  try {
    return run(read_arguments(count, arguments));
  } catch (const std::exception& failure) {
    std::fprintf(stderr, "bench: %s\n", failure.what());
    return 1;
  }
}
