// SPDX-License-Identifier: Apache-2.0

// Measures a rehearsal for each number in $SIZES, with that many nats-brokers, and prints a table.
#include "base/files.h"
#include "base/text.h"
#include "run/exit_code.h"
#include "tests/project_paths.h"
#include "tests/system/e2e/testbed.h"

#include <fstream>
#include <iostream>
#include <regex>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

namespace {

using Clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

struct Cost {
  double seconds = 0;
  double natsctl_cpu = 0;  // seconds
  double servers_cpu = 0;
  std::int64_t peak_kib = 0;
};

// Proportional set size of all children of this process.
std::int64_t memory_kib() {
  std::int64_t sum = 0;
  std::ifstream children("/proc/thread-self/children");
  for (int pid = 0; children >> pid;) {
    std::ifstream sizes(fmt::format("/proc/{}/smaps_rollup", pid));
    for (std::string line; std::getline(sizes, line);) {
      if (line.starts_with("Pss:")) sum += std::stoll(line.substr(4));
    }
  }
  return sum;
}

// Of the children that have ended and were waited for.
double children_cpu() {
  rusage used{};
  ::getrusage(RUSAGE_CHILDREN, &used);
  return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
         static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

// The servers must have been detached while this process was the subreaper.
Cost measure(e2e::NatsctlProcess& natsctl) {
  Cost cost;
  const auto started_at = Clock::now();
  auto sampled = started_at;
  for (siginfo_t ended{}; ::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0;
       ended = {}) {
    const auto before = children_cpu();
    if (ended.si_pid == natsctl.pid()) {
      natsctl.ended();
      cost.natsctl_cpu = children_cpu() - before;
    } else if (ended.si_pid != 0) {
      ::waitpid(ended.si_pid, nullptr, 0);
      cost.servers_cpu += children_cpu() - before;
    } else if (Clock::now() - sampled >= 3s) {
      cost.peak_kib = std::max(cost.peak_kib, memory_kib());
      sampled = Clock::now();
    } else {
      std::this_thread::sleep_for(20ms);
    }
  }
  cost.seconds = std::chrono::duration<double>(Clock::now() - started_at).count();
  return cost;
}

// Returns the file. The cluster is stopped again, so that it takes no CPU time.
std::string take_snapshot(const e2e::Testbed& testbed) {
  const std::string file = testbed.path("cluster.json");
  testbed.up();
  const auto taken = testbed.natsctl({"discover", testbed.plan(), "--snapshot", file});
  REQUIRE_MESSAGE(taken.exit_code == 0, taken.text);
  testbed.natsctl({"down", testbed.before()});
  return file;
}

std::string limiting_factor(const Cost& cost) {
  if (cost.natsctl_cpu + cost.servers_cpu < cost.seconds / 2) return "waiting for drains and gates";
  return cost.natsctl_cpu > cost.servers_cpu ? "CPU of natsctl" : "CPU of the servers";
}

struct Progress {
  int nodes = 0;
  double seconds_per_node = 0;
};

// Reads the lines "12:00:07  n1/restart-node  succeeded" of natsctl's output.
Progress progress_of(const std::string& output) {
  constexpr int kDay = 24 * 60 * 60;
  const std::regex step(R"((\d\d):(\d\d):(\d\d) +n\d+/([a-z-]+) +(\w+))");
  Progress progress;
  std::optional<int> first;
  int last = 0;
  for (const auto& line : base::split(output, '\n')) {
    std::smatch match;
    if (!std::regex_search(line, match, step)) continue;
    const int time = (std::stoi(match[1]) * 60 + std::stoi(match[2])) * 60 + std::stoi(match[3]);
    if (!first) first = time;
    last = time;
    if (match[4] == "restart-node" && match[5] == "succeeded") ++progress.nodes;
  }
  if (progress.nodes > 0)
    progress.seconds_per_node = 1.0 * ((last - *first + kDay) % kDay) / progress.nodes;
  return progress;
}

}  // namespace

TEST_CASE("rehearsals of large clusters succeed") {
  const char* sizes = std::getenv("SIZES");        // NOLINT(concurrency-mt-unsafe)
  const char* deadline = std::getenv("DEADLINE");  // NOLINT(concurrency-mt-unsafe)
  REQUIRE((sizes != nullptr && deadline != nullptr));
  std::string table =
      "| nodes | nodes upgraded | duration | per node | CPU of natsctl | CPU "
      "of servers | memory | limited by |\n|--:|--:|--:|--:|--:|--:|--:|---|\n";
  for (const auto& size : base::split(sizes, ' ')) {
    e2e::TestbedOptions options;
    options.members.clear();
    for (int node = 1; node <= std::stoi(size); ++node)
      options.members.push_back(fmt::format("n{}", node));
    options.gate_timeout = "2m";
    options.plan = "probe: { subscribers: 3, max_gap: 10s }\n";
    const e2e::Testbed testbed(options);
    testbed.change_plan("use: always", "use: auto");
    const auto snapshot = take_snapshot(testbed);
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    const auto natsctl = testbed.start_natsctl({"rehearse",
                                                testbed.plan(),
                                                "--snapshot",
                                                snapshot,
                                                "--from-binary",
                                                options.from.binary,
                                                "--deadline",
                                                deadline});
    const auto cost = measure(*natsctl);
    ::prctl(PR_SET_CHILD_SUBREAPER, 0);
    const auto result = natsctl->wait();
    CHECK((result.exit_code == 0 || result.exit_code == run::kPaused));
    const auto progress = progress_of(result.text);
    table += fmt::format("| {} | {} | {:.0f} s | {:.1f} s | {:.1f} s | {:.1f} s | {} MiB | {} |\n",
                         size,
                         result.exit_code == 0
                             ? "all"
                             : fmt::format("{} (exit code {})", progress.nodes, result.exit_code),
                         cost.seconds,
                         progress.seconds_per_node,
                         cost.natsctl_cpu,
                         cost.servers_cpu,
                         cost.peak_kib / 1024,
                         limiting_factor(cost));
    std::cout << result.text << table << std::flush;
  }
}
