// SPDX-License-Identifier: Apache-2.0
#include "parity/compare_clusters.h"

#include "base/log.h"
#include "base/wait.h"
#include "base/workers.h"
#include "parity/operation.h"
#include "parity/readiness.h"
#include "rules/catalog.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <future>
#include <mutex>
#include <set>

#include <fmt/format.h>

namespace parity {

namespace {

using Verdict = Comparison::Verdict;
using std::chrono::seconds;

constexpr std::size_t kConcurrentJobs = 24;  // each has up to ten sockets
constexpr std::size_t kEnoughDifferences = 3;
constexpr const char* kNotRun = "the test is over";
constexpr seconds kFirstPatience(2);
constexpr seconds kLaterPatience(3);
// A Raft group that misses its first election waits up to 9 s for the next one. It is faster to start
// over, unless that keeps failing. Source: nats-server server/raft.go, maxElectionTimeoutDefault.
constexpr auto kElectionTimes = std::to_array({base::milliseconds(900),
                                               base::milliseconds(1200),
                                               base::milliseconds(2000),
                                               base::milliseconds(11'000)});
constexpr seconds kStartTimeout(10);
constexpr seconds kElectionTimeout(25);  // for two that are split
constexpr seconds kTestTimeout = platform::kTestServerLifetime / 2;

// The result of the running version in an operation's first layout. Most results do not depend on the
// layout, so the running version repeats the other layouts only if the target's result is different.
struct Baseline {
  std::promise<Results> promise;
  std::shared_future<Results> results = promise.get_future();
};

struct Job {
  const Operation* operation;
  Layout layout;
  std::shared_ptr<Baseline> baseline;
  bool sets_baseline = false;  // such a job starts before those that wait for it
  Verdict verdict = Verdict::open;
  Difference difference = {};
};

nats::Version version_of(const std::string& text) {
  auto version = nats::Version::parse(text);
  return version ? nats::Version{version->major, version->minor, version->patch} : nats::Version();
}

class ClusterComparison {
 public:
  ClusterComparison(const TestCluster& running, const TestCluster& target, const Request& request)
      : clusters_{&running, &target},
        request_(request),
        operations_(operations_for(
            request.usage,
            rules::catalog().milestone_at(version_of(request.releases.running)).api_level)) {
    for (const auto& operation : operations_) {
      if (!request.only.empty() && !std::ranges::contains(request.only, operation.name)) continue;
      const auto baseline = std::make_shared<Baseline>();
      for (bool is_first = true; auto& layout : layouts_of(operation.spread, request.usage))
        jobs_.push_back({&operation, std::move(layout), baseline, std::exchange(is_first, false)});
    }
  }

  Report run() {
    if (wait_for_both("startup", wait_for_routes, kStartTimeout)) {
      report_.target_varz = fetch_target_varz();
      run_all_jobs();
    } else if (!clusters_[0]->dial(0, Listener::clients)) {
      return std::move(report_);  // new servers would be unreachable too
    }
    for (const auto& job : jobs_)
      add_to_report(job);
    report_.compared = static_cast<std::size_t>(std::ranges::count_if(jobs_, [&](const Job& job) {
      return job.verdict == Verdict::same &&
             !std::ranges::contains(report_.undecided, job.operation->name);
    }));
    return std::move(report_);
  }

 private:
  using WaitFor = base::Result<void> (*)(const TestCluster&, base::nanoseconds);

  void run_all_jobs() {
    bool has_jetstream = false;
    {
      // The core operations run during the election.
      const base::Workers election(request_.usage.has_jetstream ? 1 : 0, 1, [&](std::size_t) {
        has_jetstream = wait_for_both("jetstream-startup", wait_for_jetstream, kElectionTimeout);
      });
      run_jobs(false);
    }
    if (has_jetstream) run_jobs(true);
  }

  bool wait_for_both(const char* name, WaitFor wait, base::nanoseconds timeout) {
    const auto ready = base::map_concurrently(
        clusters_, 2, [&](const TestCluster* cluster) { return wait(*cluster, timeout); });
    base::log::debug("test of the target: {} ended after {}", name, elapsed());
    if (!ready[0]) {
      report_.obstacle =
          "the servers of the running version are not ready: " + ready[0].error().what;
    } else if (!ready[1]) {
      report_.differences.push_back({.operation = name,
                                     .step = "readiness",
                                     .running = "a working cluster",
                                     .target = "none (" + ready[1].error().what + ")"});
    }
    return ready[0] && ready[1];
  }

  base::Json fetch_target_varz() const {
    Exercise test(*clusters_[1], {}, "VARZ", {kStartTimeout, kStartTimeout});
    const auto filter = base::Json::object({{"server_name", TestCluster::server_name(0)}});
    const auto response = base::Json::parse(
        test.connect(0, kSystemUser).request("$SYS.REQ.SERVER.PING.VARZ", filter.dump()).data);
    return response ? (*response)["data"] : base::Json();
  }

  std::string elapsed() const {
    return base::format_duration(base::current_clock().now() - started_);
  }

  void run_jobs(bool of_jetstream) {
    std::vector<Job*> jobs;
    for (auto& job : jobs_) {
      if (needs_jetstream(job.operation->spread) == of_jetstream) jobs.push_back(&job);
    }
    std::ranges::stable_partition(jobs, [](const Job* job) { return job->operation->is_slow; });
    const base::Workers workers(
        jobs.size(), kConcurrentJobs, [&](std::size_t at) { decide(*jobs[at]); });
  }

  std::vector<std::string> intended_steps(const Operation& operation) const {
    std::vector<std::string> steps;
    for (const auto& change : rules::catalog().intended_changes) {
      if (change.operation == operation.name &&
          version_of(request_.releases.running) < change.since &&
          change.since <= version_of(request_.releases.target))
        steps.append_range(change.steps);
    }
    return steps;
  }

  bool is_over() {
    const auto enough = request_.suspects.empty()
                            ? kEnoughDifferences
                            : std::min(kEnoughDifferences, request_.suspects.size());
    const std::lock_guard lock(mutex_);
    return different_.size() >= enough || !base::check_canceled() ||
           base::current_clock().now() - started_ > kTestTimeout;
  }

  Results run_once(const Job& job, const TestCluster& cluster, base::nanoseconds patience) {
    Results results;
    for (const auto election_time : kElectionTimes) {
      if (is_over()) return {{"start", {}, kNotRun}};
      // The IDs have one length, because it affects the size of messages.
      Exercise test(
          cluster, job.layout, fmt::format("T{:04}", ++last_id_), {patience, election_time});
      job.operation->run(test);
      results = test.finish();
      if (results.empty() || results.back().failure != kNoLeader) break;
    }
    return results;
  }

  std::vector<Results> run_on_both(const Job& job, base::nanoseconds patience) {
    return base::map_concurrently(clusters_, 2, [&](const TestCluster* cluster) {
      return run_once(job, *cluster, patience);
    });
  }

  // Returns the results of the running version and of the target.
  std::vector<Results> run_first_time(const Job& job) {
    if (job.sets_baseline) {
      auto results = run_on_both(job, kFirstPatience);
      job.baseline->promise.set_value(results[0]);
      return results;
    }
    const auto target = run_once(job, *clusters_[1], kFirstPatience);
    const auto& baseline = job.baseline->results.get();
    if (Comparison(intended_steps(*job.operation)).add(baseline, target) == Verdict::same)
      return {baseline, target};
    return {run_once(job, *clusters_[0], kFirstPatience), target};
  }

  void decide(Job& job) {
    const auto& operation = *job.operation;
    Comparison comparison(intended_steps(operation));
    for (int run = 0; job.verdict == Verdict::open; ++run) {
      const auto results = run == 0 ? run_first_time(job) : run_on_both(job, kLaterPatience);
      const auto was_skipped = [](const Results& one) {
        return !one.empty() && one[0].failure == kNotRun;
      };
      if (std::ranges::any_of(results, was_skipped)) return;
      log_run(job, results[0], results[1]);
      job.verdict = comparison.add(results[0], results[1]);
    }
    if (job.verdict != Verdict::different) return;
    job.difference = comparison.difference();
    job.difference.operation = operation.name;
    job.difference.where = operation.variant.empty() ? job.layout.text : operation.variant;
    const std::lock_guard lock(mutex_);
    if (request_.suspects.empty() ? !std::ranges::contains(request_.accepted, operation.name)
                                  : std::ranges::contains(request_.suspects, operation.name))
      different_.insert(operation.name);
  }

  void log_run(const Job& job, const Results& running, const Results& target) const {
    const auto difference = find_difference(running, target);
    base::log::debug(
        "test of the target: {} {} after {}: {}",
        job.operation->name,
        job.layout.text,
        elapsed(),
        difference.step.empty()
            ? "same"
            : fmt::format("{}: {} and {}", difference.step, difference.running, difference.target));
  }

  void add_to_report(const Job& job) {
    const auto& name = job.operation->name;
    const auto add_once = [&](std::vector<std::string>& names) {
      if (!std::ranges::contains(names, name)) names.push_back(name);
    };
    if (job.verdict == Verdict::same) return;
    if (job.verdict == Verdict::unsupported) {
      add_once(report_.unsupported);
    } else if (job.verdict != Verdict::different) {
      add_once(report_.undecided);
    } else if (!std::ranges::contains(report_.differences, name, &Difference::operation)) {
      report_.differences.push_back(job.difference);
    }
  }

  const std::vector<const TestCluster*> clusters_;  // the running version's, and the target's
  const Request& request_;
  const Operations operations_;
  const base::Time started_ = base::current_clock().now();
  std::vector<Job> jobs_;
  Report report_;
  std::atomic<int> last_id_ = 0;
  std::mutex mutex_;                 // protects `different_`
  std::set<std::string> different_;  // the operations that stop the run
};

}  // namespace

Report compare_clusters(const TestCluster& running,
                        const TestCluster& target,
                        const Request& request) {
  return ClusterComparison(running, target, request).run();
}

}  // namespace parity
