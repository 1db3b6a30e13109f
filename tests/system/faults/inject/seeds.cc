// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/inject/seeds.h"

#include "base/process.h"
#include "base/text.h"
#include "cluster/raft_groups.h"
#include "commands/session.h"
#include "nats/version.h"
#include "rehearsal/running_sandbox.h"
#include "tests/system/faults/inject/fault_kinds.h"
#include "tests/system/faults/inject/fault_run.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <optional>
#include <thread>

#include <fmt/format.h>

namespace faults {

namespace {

// The effects of faults show within seconds, and a run pauses only after a gate has timed out.
constexpr auto kGateTimeout = std::chrono::seconds(20);
constexpr int kAnyLoss = 1'000'000'000;  // the largest limit that a plan may have
// Runs mostly wait, for drains and gates. With JetStream traffic, each one keeps half a processor
// busy, and more of them only slow each other down until their commands time out.
constexpr double kRunsPerProcessor = 4;
constexpr double kJetStreamRunsPerProcessor = 1.5;

const commands::Settings kNoOptions;

// Changes a plan so that faults show soon, and natsctl does not stop because of their gaps and
// losses. The verification is as strict as without faults.
plan::Plan adapted(plan::Plan plan) {
  auto& timeout = plan.policy.gates.timeout;
  timeout = std::min<base::nanoseconds>(timeout, kGateTimeout);
  plan.probe->subscribers = 1;  // fewer clients to drain
  plan.probe->max_gap = std::chrono::minutes(1);
  plan.probe->max_lost = kAnyLoss;
  return plan;
}

std::vector<verify::ReplicatedStream> replicated_streams(const cluster::Snapshot& now) {
  std::vector<verify::ReplicatedStream> streams;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!group.consumer.empty() || group.replicas.size() < 3) continue;
    streams.push_back({.name = group.account + " > " + group.stream, .nodes = {}});
    for (const auto& replica : group.replicas)
      streams.back().nodes.insert(replica.node);
  }
  return streams;
}

std::map<std::string, std::string> data_only_in_memory(const cluster::Snapshot& now) {
  std::map<std::string, std::string> by_node;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (group.replicas.size() == 1 && group.is_in_memory())
      by_node[group.replicas.front().node] = group.name();
  }
  return by_node;
}

// Before 2.10.16 a server confirms an acknowledgment without waiting for its replicas, so a fault
// of that server can undo it, whatever natsctl does. Returns the periods in which that is possible.
// Source: nats-server server/consumer.go, addAckReply.
std::vector<rehearsal::Period> periods_of_unreliable_acks(
    const rehearsal::Sandbox& sandbox, const std::vector<verify::Disturbance>& disturbances) {
  constexpr auto kMargin = std::chrono::seconds(2);  // for replication, and for a stale leader
  using Effect = verify::Disturbance::Effect;
  std::vector<rehearsal::Period> periods;
  for (const auto& [effect, node, from, until, peer] : disturbances) {
    if (effect != Effect::server_down && effect != Effect::server_unresponsive &&
        effect != Effect::server_impaired)
      continue;
    const auto release = nats::Version::parse(sandbox.before.at(node).version);
    if (release && *release < nats::Version{2, 10, 16})
      periods.push_back({from - kMargin, until + kMargin});
  }
  return periods;
}

// A server writes a consumer's state at most every 100 ms, so killing the only replica undoes the
// latest acknowledgments. That is no excuse while natsctl has scaled the stream.
// Source: nats-server server/filestore.go, consumerFileStore.flushLoop.
std::vector<rehearsal::Period> periods_of_unwritten_acks(const Sandbox& sandbox,
                                                         const FaultRunResult& result) {
  constexpr auto kMargin = std::chrono::seconds(1);
  std::vector<rehearsal::Period> periods;
  for (const auto& fault : result.disturbances) {
    if (fault.effect != verify::Disturbance::Effect::server_down) continue;
    const auto later = result.scaled.upper_bound(fault.from);
    for (const auto& [stream, node] : sandbox.single_replicas) {
      const bool is_scaled =
          later != result.scaled.begin() && std::prev(later)->second.contains(stream);
      if (node == fault.node && !is_scaled)
        periods.push_back({fault.from - kMargin, fault.from + kMargin, stream});
    }
  }
  return periods;
}

// Adds what JetStream lost or repeated to the result of a run.
void verify_data(rehearsal::RunningSandbox& running,
                 const Sandbox& sandbox,
                 FaultRunResult& result,
                 const std::stop_token& stop) {
  commands::Session session(kNoOptions, running.sandbox.plan);
  auto periods = periods_of_unreliable_acks(running.sandbox, result.disturbances);
  std::ranges::move(periods_of_unwritten_acks(sandbox, result), std::back_inserter(periods));
  const auto data = running.load->finish(*session.poller, stop, periods);
  for (const auto& lost : data ? data->violations : std::vector{data.error().what})
    result.violations.push_back(verify::violation_of(11, lost, "JetStream clients of the sandbox"));
  if (data) result.notes.push_back(fmt::format("read back {} acked messages", data->messages));
  if (data && data->excused_repeats > 0) {
    result.notes.push_back(fmt::format("the fault of a server undid {} that had no replica",
                                       base::count_of(data->excused_repeats, "acknowledgment")));
  }
}

// The cluster of which each run gets a copy.
struct Original {
  plan::Plan plan = {};
  playbook::Playbook playbook = {};
  rehearsal::ClusterSnapshot cluster = {};
  rehearsal::Releases releases = {};
  bool has_jetstream = false;
};

// Copies the binaries of the running servers to `directory`.
base::Result<Original> read_original(const fs::path& plan_file, const fs::path& directory) {
  const auto session = commands::open_session(kNoOptions, {.locations = {plan_file}}).session;
  const auto playbook = session ? commands::load_playbook(session->plan) : std::nullopt;
  if (!playbook) return base::Error(base::ErrorCode::invalid, "the plan cannot be used");
  Original original{.plan = session->plan, .playbook = *playbook};
  const auto now = session->poller->fetch();
  original.has_jetstream = !cluster::raft_groups(now).empty();
  original.cluster =
      TRY(rehearsal::read_cluster(session->plan, *session->poller, now, session->executors));
  original.releases = TRY(rehearsal::find_releases(
      original.plan,
      {original.plan.release},
      original.cluster,
      {.given = {}, .executors = session->executors, .download = {}, .directory = directory}));
  return original;
}

bool is_chosen(const FaultNumbers& numbers, std::size_t number) {
  return numbers.empty() || numbers.contains(number);
}

class SeedRun {
 public:
  SeedRun(const SeedOptions& options, const Original& original, std::uint64_t seed)
      : options_(options), original_(original), seed_(seed) {}

  base::Result<SeedResult> run() {
    std::error_code failed;
    fs::remove_all(evidence(), failed);
    const auto result = TRY(run_once(options_.numbers));
    auto report = fmt::format("seed {}\n", seed_);
    for (std::size_t number = 1; number <= faults_.size(); ++number) {
      const auto& fault = faults_[number - 1];
      report += fmt::format("  {}. {}: {}{}\n",
                            number,
                            fault.text(),
                            find_kind(fault.kind).meaning,
                            is_chosen(options_.numbers, number) ? "" : " (not injected)");
    }
    for (const auto& note : result.notes)
      report += fmt::format("  {}\n", note);
    for (const auto& violation : result.violations)
      report += fmt::format("  VIOLATED {}\n", findings::to_line(violation));
    if (result.violations.empty()) {
      report += "  all verified invariants hold\n";
    } else {
      const auto fewest = TRY(fewest_faults());
      report += fmt::format("  these faults suffice: {}\n", fmt::join(fewest, ","));
      report += fmt::format("  journals and logs: {}\n", evidence().string());
    }
    return SeedResult{.seed = seed_, .violations = result.violations, .report = report};
  }

 private:
  fs::path evidence() const { return options_.evidence / fmt::format("seed-{}", seed_); }

  // Draws the faults for the steps of this sandbox, and records what they need to know about it.
  void inspect(Sandbox& sandbox) {
    commands::Session session(kNoOptions, sandbox.plan);
    const auto preview = playbook::make_preview(session.plan, original_.playbook, session.view());
    faults_ = draw_faults(seed_, session.plan, preview.steps);
    const auto now = session.poller->cached();
    sandbox.streams = replicated_streams(now);
    sandbox.only_in_memory = data_only_in_memory(now);
    for (const auto& [key, group] : cluster::raft_groups(now)) {
      if (group.consumer.empty() && group.replicas.size() == 1)
        sandbox.single_replicas[group.path()] = group.replicas.front().node;
    }
  }

  base::Result<FaultRunResult> run_once(const FaultNumbers& numbers) {
    base::reap_detached();  // the servers of earlier sandboxes
    const auto running = TRY(rehearsal::start_sandbox(
        {.plan = original_.plan, .cluster = original_.cluster, .releases = original_.releases},
        {.stop = options_.stop}));
    Sandbox sandbox{.plan = adapted(running->sandbox.plan),
                    .directory = running->directory->path(),
                    .natsctl = options_.natsctl};
    for (const auto& stream : original_.cluster.streams) {
      auto& account = sandbox.accounts[stream.account];
      account.auth = running->sandbox.credentials.at(stream.account);
      account.streams.push_back(stream.name());
    }
    inspect(sandbox);
    std::vector<Fault> chosen;
    for (std::size_t number = 1; number <= faults_.size(); ++number) {
      if (is_chosen(numbers, number)) chosen.push_back(faults_[number - 1]);
    }
    auto result = TRY(run_with_faults(sandbox, chosen, options_.stop));
    if (running->load) verify_data(*running, sandbox, result, options_.stop);
    if (options_.stop.stop_requested())
      return base::Error(base::ErrorCode::canceled, "interrupted");
    // The evidence is that of the first run, not of the repetitions with fewer faults.
    if (!result.violations.empty() && !fs::exists(evidence())) keep_evidence(sandbox, evidence());
    return result;
  }

  // Leaves out one fault after the other, as long as an invariant is still violated.
  base::Result<FaultNumbers> fewest_faults() {
    FaultNumbers needed;
    for (std::size_t number = 1; number <= faults_.size(); ++number) {
      if (is_chosen(options_.numbers, number)) needed.insert(number);
    }
    for (const auto number : FaultNumbers(needed)) {
      if (needed.size() == 1) break;
      auto fewer = needed;
      fewer.erase(number);
      const auto result = TRY(run_once(fewer));
      if (!result.violations.empty()) needed = fewer;
    }
    return needed;
  }

  const SeedOptions& options_;
  const Original& original_;
  const std::uint64_t seed_;
  std::vector<Fault> faults_;  // all of the seed
};

}  // namespace

base::Result<std::vector<SeedResult>> run_seeds(const SeedOptions& options) {
  const auto binaries = TRY(rehearsal::SandboxDirectory::create());
  const auto original = TRY(read_original(options.plan, binaries->path()));
  std::mutex mutex;
  std::vector<SeedResult> results;
  std::optional<base::Error> failure;
  std::atomic<std::uint64_t> started = 0;
  const auto work = [&] {
    for (auto run = started++; run < options.runs; run = started++) {
      auto result = SeedRun(options, original, options.first_seed + run).run();
      const std::lock_guard lock(mutex);
      if (result) {
        options.on_result(results.emplace_back(*std::move(result)));
      } else if (!failure) {
        failure = result.error();
      }
      if (failure) return;
    }
  };
  const auto processors = std::max(1U, std::thread::hardware_concurrency());
  const auto concurrency = static_cast<std::uint64_t>(
      processors * (original.has_jetstream ? kJetStreamRunsPerProcessor : kRunsPerProcessor));
  std::vector<std::jthread> workers;
  while (workers.size() < std::min(options.runs, concurrency))
    workers.emplace_back(work);
  workers.clear();  // waits for them
  if (failure) return *failure;
  return results;
}

}  // namespace faults
