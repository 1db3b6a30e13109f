// SPDX-License-Identifier: Apache-2.0

// `make bench SUITE=disruption`: what the clients of JetStream notice of an upgrade, by hand and by natsctl
// with its default settings. Each case prints a table, and fails if
// natsctl misses a target.
#include "base/files.h"
#include "base/text.h"
#include "plan/plan.h"
#include "tests/system/e2e/bench/methods.h"
#include "tests/system/e2e/bench/server_costs.h"
#include "tests/system/e2e/bench/stream_load.h"

#include <cmath>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/times.h>
#include <unistd.h>

namespace {

struct Run {
  double seconds = 0;
  double forecast = 0;  // 0: by hand
  double own_cpu = 0;   // CPU seconds of natsctl and the commands it runs
  e2e::StreamLoadResult load;
  e2e::ServerCosts cpu;
};

using Method = e2e::Method<Run>;

constexpr auto kSeconds = [](const Run& run) { return run.seconds; };
constexpr auto kForecast = [](const Run& run) { return run.forecast; };
constexpr auto kOwnCpu = [](const Run& run) { return run.own_cpu; };
constexpr auto kFailed = [](const Run& run) { return run.load.failed_publishes; };
constexpr auto kDelayed = [](const Run& run) { return run.load.delayed_messages; };
constexpr auto kUnacknowledged = [](const Run& run) { return run.load.unacknowledged; };
constexpr auto kLibnatsPause = [](const Run& run) { return run.load.libnats_pause; };
constexpr auto kJsPause = [](const Run& run) { return run.load.js_pause; };
constexpr auto kOrderedPause = [](const Run& run) { return run.load.ordered_pause; };
constexpr auto kWatcherPause = [](const Run& run) { return run.load.watcher_pause; };
constexpr auto kMirrorPause = [](const Run& run) { return run.load.mirror_pause; };
constexpr auto kPause = [](const Run& run) {
  return std::max({kLibnatsPause(run),
                   kJsPause(run),
                   kOrderedPause(run),
                   kWatcherPause(run),
                   kMirrorPause(run)});
};
constexpr auto kCpu = [](const Run& run) { return run.cpu.total; };
constexpr auto kMonitoring = [](const Run& run) {
  return run.cpu.monitoring / (run.cpu.total - run.cpu.monitoring);
};

double cpu_seconds_of_exited_children() {
  tms used{};
  ::times(&used);
  return static_cast<double>(used.tms_cutime + used.tms_cstime) /
         static_cast<double>(::sysconf(_SC_CLK_TCK));
}

Run run_once(const e2e::Trial& trial, const e2e::StreamShape& shape) {
  const e2e::TrialCluster cluster(trial);
  e2e::StreamLoad load(shape, base::split(cluster.testbed().urls(), ','));
  e2e::ServerCostMeter meter(cluster.testbed(), cluster.members());
  const auto start = std::chrono::steady_clock::now();
  const auto cpu_before = cpu_seconds_of_exited_children();
  const auto output = cluster.upgrade();
  Run run;
  run.own_cpu = cpu_seconds_of_exited_children() - cpu_before;
  run.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  run.cpu = meter.finish();
  run.load = load.finish();
  cluster.kill();
  if (trial.procedure == e2e::Procedure::natsctl) run.forecast = cluster.forecast();
  fmt::print(stderr, "{}", output);
  return run;
}

std::string table_of(const std::vector<Method*>& methods) {
  const auto& manual = *methods.front();
  std::string text =
      "| method | seconds | in each run | forecast | failed publishes | delayed messages | seconds "
      "without "
      "acknowledgments | in each run "
      "| longest pause, libnats | longest pause, nats.js | ordered | KV watcher | mirror | CPU "
      "seconds of the servers | added by "
      "monitoring | CPU seconds of natsctl |\n"
      "|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n";
  for (const auto* method : methods) {
    const bool is_manual = method->trial.procedure != e2e::Procedure::natsctl;
    text += fmt::format(
        "| {} | {} | {:.0f} | {} | {} | {} | {} | {:.1f} | {} | {} | {} | {} | {} | {} | {} | {} "
        "|\n",
        method->name,
        method->with_ratio(kSeconds, manual),
        fmt::join(method->sorted(kSeconds), ", "),
        is_manual ? "" : fmt::format("{:.0f}", method->median(kForecast)),
        method->median(kFailed),
        method->median(kDelayed),
        method->with_ratio(kUnacknowledged, manual, 1),
        fmt::join(method->sorted(kUnacknowledged), ", "),
        method->with_ratio(kLibnatsPause, manual, 1),
        method->with_ratio(kJsPause, manual, 1),
        method->with_ratio(kOrderedPause, manual, 1),
        method->with_ratio(kWatcherPause, manual, 1),
        method->with_ratio(kMirrorPause, manual, 1),
        method->with_ratio(kCpu, manual, 1),
        is_manual ? "" : fmt::format("{:.1f} %", 100 * method->median(kMonitoring)),
        is_manual ? "" : fmt::format("{:.1f}", method->median(kOwnCpu)));
  }
  return text;
}

// The methods alternate, so that changes of the host's load affect both.
void measure(const std::string& table,
             const e2e::StreamShape& shape,
             double max_duration,
             const std::string& from = "2.10",
             const std::string& to = "newest") {
  const auto stable_for =
      std::chrono::duration_cast<base::milliseconds>(plan::Policy().gates.stable_for);
  Method manual{"by hand",
                {.procedure = e2e::Procedure::documented,
                 .system_account = false,
                 .stable_for = {},
                 .jetstream = true}};
  Method natsctl{"natsctl", {.system_account = false, .stable_for = stable_for, .jetstream = true}};
  manual.trial.from = natsctl.trial.from = from;
  manual.trial.to = natsctl.trial.to = to;
  Method recovery{"server recovery only", manual.trial};
  recovery.trial.procedure = e2e::Procedure::recovery_only;
  const std::vector methods = {&manual, &recovery, &natsctl};
  for (unsigned round = 0; round < e2e::rounds(); ++round) {
    for (auto* method : methods)
      method->runs.push_back(run_once(method->trial, shape));
    fmt::print(stderr, "{}, after round {}:\n{}", table, round + 1, table_of(methods));
  }
  fmt::print("{}:\n{}\n", table, table_of(methods));
  fmt::print("Longest pause of any consumer with natsctl, in each run: {:.1f}\n",
             fmt::join(natsctl.sorted(kPause), ", "));
  CHECK(natsctl.sorted(kPause).back() <= 10);
  CHECK(natsctl.median(kSeconds) <= manual.median(kSeconds) * max_duration);
  CHECK(natsctl.median(kUnacknowledged) <= manual.median(kUnacknowledged) * 0.5);
  if (from != "2.10") CHECK(natsctl.median(kFailed) <= manual.median(kFailed));
  CHECK(natsctl.median(kPause) <= manual.median(kPause));
  CHECK(std::abs(natsctl.median(kForecast) / natsctl.median(kSeconds) - 1) <= 0.3);
  CHECK(natsctl.median(kMonitoring) <= 0.1);
}

}  // namespace

TEST_CASE("consumers-10") {
  measure("consumers-10", {.consumers = 10}, 0.8);
}

TEST_CASE("consumers-300") {
  measure("consumers-300", {.consumers = 300}, 0.8);
}

TEST_CASE("consumers-2000") {
  measure("consumers-2000", {.consumers = 2000}, 0.8);
}

TEST_CASE("single-replica") {
  measure("single-replica", {.consumers = 300, .consumer_replicas = 1}, 1.2);
}

TEST_CASE("large-store") {
  measure("large-store", {.stored = 2'000'000'000}, 0.8);
}

TEST_CASE("restart-300") {
  measure("restart-300", {.consumers = 300, .has_mirror = true}, 0.8, "newest");
}

// Debian has neither series, so they must be in NATS_SERVERS.
TEST_CASE("2.12-to-2.14") {
  const auto installed = support::Release::installed();
  for (const std::string series : {"2.12.", "2.14."}) {
    const auto is_of_series = [&](const auto& one) { return one.version.starts_with(series); };
    if (std::ranges::none_of(installed, is_of_series)) {
      MESSAGE("skipped: NATS_SERVERS has no ", series, "x");
      return;
    }
  }
  measure("2.12-to-2.14", {.consumers = 1000, .has_mirror = true}, 0.8, "2.12", "2.14");
}
