// SPDX-License-Identifier: Apache-2.0
#include "parity/test_target.h"

#include "base/box.h"
#include "base/first_few.h"
#include "base/injected.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/wait.h"
#include "findings/acceptances.h"
#include "findings/not_checked.h"
#include "platform/exit_evidence.h"

#include <algorithm>
#include <array>
#include <ranges>

#include <fmt/format.h>

namespace parity {

const findings::Kind kTargetDiffers(
    {.id = "target-differs",
     .severity = findings::Severity::risk,
     .why = "Applications that depend on this operation may break, possibly without an error.",
     .explanation =
         "Before the first server stops, natsctl runs the same client operations on test servers "
         "of the running version and of the target. The target's result was different three times, "
         "while that of the running version stayed the same, and new servers did not refute that. "
         "This is a bug in the target, or an intended change that is newer than natsctl's catalog. "
         "Read the release notes. If your applications do not depend on the operation, accept the "
         "risk for it."});

const findings::Kind kTargetCrashed(
    {.id = "target-crashed",
     .severity = findings::Severity::risk,
     .why = "The cluster's servers would probably crash too.",
     .explanation =
         "The target version exited by itself, on a test server or as the temporary node. An exit "
         "that names a port in use, a missing file or a similar cause on the host does not count. "
         "Choose a different release, and report the crash to its maintainers."});

namespace {

// Below the ephemeral ports.
int random_first_port() {
  constexpr int kFirstPort = 20000;
  const auto bytes = base::random_bytes(1);
  return kFirstPort + static_cast<unsigned char>(bytes.front()) * 2 * TestCluster::kPorts;
}

std::string describe_exit(const platform::TestServerExit& ended) {
  const auto exit = platform::classify_exit({.status = ended.status, .log = ended.output});
  const auto last_line = base::split(base::trim(ended.output), '\n').back();
  const auto line =
      exit.log.empty() ? base::shortened(base::printable_line(last_line), 200) : exit.log;
  return line.empty() ? exit.status : exit.status + ": " + line;
}

bool has_stack_trace(const platform::TestServerExit& exit) {
  return std::ranges::any_of(base::split(exit.output, '\n'), platform::begins_stack_trace);
}

bool is_about_startup(const Difference& difference) {
  return difference.operation.ends_with("startup");
}

struct Attempt {
  Report report;
  bool is_final = true;  // otherwise, its cause may be chance
};

Attempt attempt_test(platform::TestServers& servers, const Request& request) {
  const int port = random_first_port();
  const TestCluster running(TestCluster::Side::running, request.usage, servers, port);
  const TestCluster target(
      TestCluster::Side::target, request.usage, servers, port + TestCluster::kPorts);
  auto configs = running.configs();
  configs.append_range(target.configs());

  const auto started = servers.start(configs);
  auto report = started ? compare_clusters(running, target, request)
                        : Report{.obstacle = started.error().what};
  const auto exits = [&] {
    const base::CleanupScope cleanup;
    return servers.stop();
  }();
  if (!exits || exits->empty()) {
    const bool has_started = std::ranges::none_of(report.differences, is_about_startup);
    return {std::move(report), has_started};
  }

  // The differences are only symptoms of an exit.
  for (const auto& exit : *exits) {
    if (exit.name.starts_with("running") || blames_environment(exit.output))
      return {{.obstacle = "a test server exited with " + describe_exit(exit)}, false};
  }
  const auto traced = std::ranges::find_if(*exits, has_stack_trace);
  return {{.crash = describe_exit(traced == exits->end() ? exits->front() : *traced)},
          traced != exits->end()};
}

// Tries again if the servers do not start, or exit for no clear reason.
Report test_on_new_servers(platform::TestServers& servers, const Request& request) {
  auto first = attempt_test(servers, request);
  if (first.is_final || !base::check_canceled()) return std::move(first.report);
  auto second = attempt_test(servers, request);
  if (second.is_final || first.report.obstacle.empty() || !second.report.obstacle.empty())
    return std::move(second.report);
  return attempt_test(servers, request).report;  // the target has failed only once so far
}

bool stops_run(const Report& report, const Request& request) {
  return !report.crash.empty() || std::ranges::any_of(report.differences, [&](const auto& one) {
    return !std::ranges::contains(request.accepted, one.operation);
  });
}

// On a host that is short of CPU, the servers can miss their election, or expire before the last
// operation. New ones run what is left, for as long as that yields results.
Report test_all_operations(platform::TestServers& servers, Request request) {
  constexpr int kMaxSets = 4;  // of servers
  auto report = test_on_new_servers(servers, request);
  for (int set = 2; set <= kMaxSets; ++set) {
    if (report.undecided.empty() || stops_run(report, request) || !base::check_canceled()) break;
    request.only = report.undecided;
    auto rest = test_on_new_servers(servers, request);
    if (rest.compared == 0 && rest.differences.empty() && rest.crash.empty()) break;

    rest.compared += report.compared;
    rest.unsupported.append_range(report.unsupported);
    for (auto& earlier : report.differences) {
      if (!std::ranges::contains(rest.differences, earlier.operation, &Difference::operation))
        rest.differences.push_back(std::move(earlier));
    }
    report = std::move(rest);
  }
  return report;
}

bool has_result(const Report& report, const Difference& earlier) {
  return report.obstacle.empty() && !std::ranges::contains(report.undecided, earlier.operation);
}

// Removes and returns the differences that still have to be confirmed.
std::vector<Difference> take_first_seen(std::vector<Difference>& differences,
                                        const Request& request) {
  const auto rest = std::ranges::stable_partition(differences, [&](const Difference& one) {
    return is_about_startup(one) || std::ranges::contains(request.accepted, one.operation) ||
           std::ranges::contains(request.suspects, one.operation);
  });
  auto taken = std::ranges::to<std::vector>(rest);
  differences.erase(rest.begin(), rest.end());
  return taken;
}

}  // namespace

bool is_target_risk(const std::string& risk) {
  const auto id = findings::id_of(risk);
  return id == kTargetDiffers.id || id == kTargetCrashed.id;
}

// On a starved host, one cluster can be unwell for many seconds, and fail an operation three times in a
// row. A difference therefore has to recur on new servers. It also stands if those give no result.
Report test_target(platform::TestServers& servers, const Request& request) {
  constexpr int kMaxRounds = 3;
  auto repeated = request;
  std::vector<Difference> unrefuted;
  for (int round = 1;; ++round) {
    auto report = test_all_operations(servers, repeated);
    std::erase_if(unrefuted, [&](const Difference& one) { return has_result(report, one); });
    const auto first_seen = take_first_seen(report.differences, repeated);
    if (stops_run(report, request) || (first_seen.empty() && unrefuted.empty())) return report;

    const auto names = first_seen | std::views::transform(&Difference::operation);
    if (round == kMaxRounds || !base::check_canceled()) {
      report.differences.append_range(unrefuted);
      report.undecided.append_range(names);
      return report;
    }
    unrefuted.append_range(first_seen);
    repeated.suspects.append_range(names);
  }
}

std::function<Report()> prepare_test(platform::Executor& executor,
                                     const plan::Node& member,
                                     const Request& request) {
  if (auto* tester = base::Injected<Tester>::get())
    return [report = tester->test(executor, request)] { return report; };
  auto servers = platform::make_test_servers(executor, member, request.releases);
  if (!servers) return [what = servers.error().what] { return Report{.obstacle = what}; };
  return [shared = std::shared_ptr(*std::move(servers)), request] {
    return test_target(*shared, request);
  };
}

findings::Findings findings_of(const Report& report, const platform::TestReleases& releases) {
  constexpr std::size_t kMaxNamed = 3;
  findings::Findings found;
  if (!report.crash.empty()) {
    found.push_back(kTargetCrashed.at(
        {},
        fmt::format("In the test of {}, a server exited with {}.", releases.target, report.crash),
        "Choose a different release."));
  }
  for (const auto& one : report.differences) {
    found.push_back(kTargetDiffers.at(one.operation,
                                      fmt::format("For \"{}\"{}, {} gave {}, but {} gave {}.",
                                                  one.step,
                                                  one.where.empty() ? "" : " " + one.where,
                                                  releases.running,
                                                  one.running,
                                                  releases.target,
                                                  one.target)));
  }
  if (!report.obstacle.empty()) {
    found.push_back(
        findings::kNotChecked.at({},
                                 fmt::format("{} was not {}tested before the first restart: {}.",
                                             releases.target,
                                             report.compared > 0 ? "fully " : "",
                                             report.obstacle)));
  } else if (!report.undecided.empty() && found.empty()) {
    found.push_back(
        findings::kNotChecked.at({},
                                 fmt::format("The test of {} had no stable result for {}.",
                                             releases.target,
                                             base::first_few(report.undecided, kMaxNamed))));
  }
  return found;
}

// The texts of errno, and of Go's runtime when it is short of memory or threads.
bool blames_environment(std::string_view output) {
  constexpr auto kCauses = std::to_array<std::string_view>({"address already in use",
                                                            "cannot assign requested address",
                                                            "permission denied",
                                                            "operation not permitted",
                                                            "no such file or directory",
                                                            "no space left on device",
                                                            "read-only file system",
                                                            "too many open files",
                                                            "cannot allocate memory",
                                                            "failed to create new os thread"});
  const auto text = base::lower(output);
  return std::ranges::any_of(kCauses, [&](std::string_view cause) { return text.contains(cause); });
}

}  // namespace parity
