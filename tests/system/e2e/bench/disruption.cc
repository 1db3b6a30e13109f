// SPDX-License-Identifier: Apache-2.0

// `make bench SUITE=disruption`: what 88 plain clients notice of an upgrade, by hand and by natsctl. Each
// case prints a table, and fails if natsctl misses a target.
#include "tests/system/e2e/bench/methods.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace {

using e2e::Trial;
using e2e::TrialResult;

constexpr auto kSeconds = [](const TrialResult& run) { return run.seconds; };
constexpr auto kLost = [](const TrialResult& run) { return run.load.lost; };
constexpr auto kFailedRequests = [](const TrialResult& run) { return run.load.failed_requests; };
constexpr auto kDisconnects = [](const TrialResult& run) { return run.load.disconnects; };
constexpr auto kPeak = [](const TrialResult& run) { return run.peak_clients; };
constexpr auto kImbalance = [](const TrialResult& run) { return run.max_over_mean(); };

using Method = e2e::Method<TrialResult>;

// Ratios refer to the first method.
std::string table_of(const std::vector<Method>& methods) {
  std::string text =
      "| method | seconds | lost messages | in each run | failed requests | disconnects | most "
      "clients on a server | max/mean at the end |\n|---|--:|--:|--:|--:|--:|--:|--:|\n";
  const auto& first = methods.front();
  for (const auto& method : methods) {
    const auto with_ratio = [&](auto figure) { return method.with_ratio(figure, first); };
    text += fmt::format("| {} | {} | {} | {} | {} | {} | {} | {:.2f} |\n",
                        method.name,
                        with_ratio(kSeconds),
                        with_ratio(kLost),
                        fmt::join(method.sorted(kLost), ", "),
                        method.median(kFailedRequests),
                        with_ratio(kDisconnects),
                        method.median(kPeak),
                        method.median(kImbalance));
  }
  return text;
}

// The methods alternate, so that changes of the host's load affect all of them.
std::vector<Method> measure(const std::string& table, std::vector<Method> methods) {
  for (unsigned round = 0; round < e2e::rounds(); ++round) {
    for (auto& method : methods) {
      const auto& run = method.runs.emplace_back(e2e::TrialCluster(method.trial).run());
      fmt::print(stderr,
                 "{}: {}: {:.1f} s, {} of {} messages lost, {} failed requests, {} disconnects, "
                 "clients {}\n",
                 table,
                 method.name,
                 run.seconds,
                 run.load.lost,
                 run.load.published,
                 run.load.failed_requests,
                 run.load.disconnects,
                 fmt::join(run.final_clients, "/"));
    }
  }
  fmt::print("{}:\n{}\n", table, table_of(methods));
  return methods;
}

std::vector<Method> measure_against_manual(const std::string& table, const Trial& trial) {
  auto manual = trial;
  manual.procedure = e2e::Procedure::documented;
  auto without_account = trial;
  without_account.system_account = false;
  auto unbalanced = without_account;
  unbalanced.rebalance = false;
  return measure(table,
                 {{"by hand, as documented", manual},
                  {"natsctl with a system account user", trial},
                  {"natsctl, no system account", without_account},
                  {"natsctl, no system account, no rebalancing", unbalanced}});
}

// As fractions of the manual procedure.
struct Targets {
  double lost = 1;
  double seconds = 1;
};

void check(const std::vector<Method>& methods, const Targets& targets) {
  constexpr double kMaxImbalance = 36 / (88 / 3.0);  // 1.2 times the mean, rounded up
  const auto& manual = methods.front();
  for (const auto& natsctl : std::span(methods).subspan(1)) {
    CAPTURE(natsctl.name);
    CHECK(natsctl.median(kLost) <= manual.median(kLost) * targets.lost);
    CHECK(natsctl.median(kSeconds) <= manual.median(kSeconds) * targets.seconds);
    CHECK(natsctl.median(kFailedRequests) <= manual.median(kFailedRequests));
    if (natsctl.trial.rebalance)
      CHECK(natsctl.median(kImbalance) <= doctest::Approx(kMaxImbalance));
  }
}

}  // namespace

TEST_CASE("plain") {
  check(measure_against_manual("plain", {}), {.lost = 1, .seconds = 1.0 / 3});
}

TEST_CASE("secured") {
  check(measure_against_manual("secured", {.secured = true}), {.lost = 1.0, .seconds = 1.0 / 2});
}

TEST_CASE("2.9") {
  check(measure_against_manual("2.9", {.from = "2.9", .to = "2.10"}), {.lost = 1, .seconds = 1});
}

TEST_CASE("nodes") {
  for (const std::size_t nodes : {2U, 3U, 5U}) {
    const auto name = fmt::format("{} nodes", nodes);
    measure(name,
            {{name, {.nodes = nodes, .temp_node = "never"}},
             {"with a temporary node", {.nodes = nodes, .temp_node = "always"}}});
  }
}
