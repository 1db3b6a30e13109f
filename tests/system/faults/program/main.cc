// SPDX-License-Identifier: Apache-2.0

// Upgrades copies of a running cluster while faults occur. tests/system/faults/seeds starts clusters for it.
#include "base/interrupt.h"
#include "base/text.h"
#include "run/exit_code.h"
#include "tests/system/faults/inject/seeds.h"

#include <algorithm>
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace {

constexpr const char* kUsage =
    "usage: upgrade_with_faults NATSCTL PLAN EVIDENCE FIRST_SEED RUNS [FAULT...]\n"
    "EVIDENCE is a directory for the journals and logs of runs that violate an invariant.\n"
    "Each FAULT is the number of a fault of the seed. By default, all of them are injected.\n";

std::optional<faults::SeedOptions> parse(const std::vector<std::string>& words) {
  constexpr std::size_t kPaths = 3;
  std::vector<std::uint64_t> numbers;
  for (std::size_t at = kPaths; at < words.size(); ++at) {
    const auto number = base::parse_int(words[at]);
    if (!number || *number < 1) return std::nullopt;
    numbers.push_back(static_cast<std::uint64_t>(*number));
  }
  if (numbers.size() < 2) return std::nullopt;
  return faults::SeedOptions{.natsctl = std::filesystem::absolute(words[0]),
                             .plan = words[1],
                             .evidence = std::filesystem::absolute(words[2]),
                             .first_seed = numbers[0],
                             .runs = numbers[1],
                             .numbers = faults::FaultNumbers(numbers.begin() + 2, numbers.end())};
}

}  // namespace

int main(int argc, char** argv) {
  const base::Interrupt interrupt(run::kPaused);
  auto options = parse(std::vector<std::string>(argv + 1, argv + argc));
  if (!options) {
    std::fputs(kUsage, stderr);
    return 2;
  }
  options->stop = interrupt.graceful();
  options->on_result = [](const faults::SeedResult& result) {
    fmt::print("{}\n", result.report);
    std::fflush(stdout);
  };
  const auto results = faults::run_seeds(*options);
  if (!results) {
    fmt::print(stderr, "{}\n", results.error().what);
    return 1;
  }
  const auto failed = std::ranges::count_if(
      *results, [](const auto& result) { return !result.violations.empty(); });
  fmt::print(
      "{} with faults, {} violated invariants\n", base::count_of(results->size(), "run"), failed);
  return failed == 0 ? 0 : 1;
}
