// SPDX-License-Identifier: Apache-2.0
#include "cli/fault_injection.h"

#include "base/process.h"
#include "base/text.h"
#include "cluster/raft_groups.h"
#include "faults/fault_kinds.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <random>
#include <set>
#include <thread>

#include <fmt/format.h>

namespace cli {

namespace {

using faults::Fault;
using faults::FaultRunResult;
using Numbers = std::set<std::size_t>;  // positions in the faults of a seed; the first is 1

// Upper limit for the plan's gates: the effects of faults show within seconds, and a run pauses
// only after a gate has timed out.
constexpr auto kGateTimeout = std::chrono::seconds(20);
constexpr int kAnyLoss = 1'000'000'000;  // the largest limit that a plan may have
// Runs mostly wait, for drains and gates.
constexpr unsigned kRunsPerProcessor = 4;

std::string text_of(const Numbers& numbers) {
  std::vector<std::string> texts;
  for (const auto number : numbers)
    texts.push_back(std::to_string(number));
  return base::join(texts, ",");
}

// Changes a plan so that faults show soon, and natsctl does not stop because of their gaps and
// losses. The verification is as strict as without faults.
void adapt(plan::Plan& plan) {
  auto& timeout = plan.policy.gates.timeout;
  timeout = std::min<base::nanoseconds>(timeout, kGateTimeout);
  if (!plan.probe) plan.probe.emplace();
  plan.probe->subscribers = 1;  // fewer clients to drain
  plan.probe->max_gap = std::chrono::minutes(1);
  plan.probe->max_lost = kAnyLoss;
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

class Rehearsals {
 public:
  Rehearsals(const Globals& globals,
             const FaultOptions& options,
             const std::string& playbook_name,
             const playbook::Playbook& playbook,
             const StartSandbox& start)
      : globals_(globals),
        options_(options),
        playbook_name_(playbook_name),
        playbook_(playbook),
        start_(start) {}

  FaultResults run(const Numbers& numbers) {
    const auto started_at = std::chrono::steady_clock::now();
    const auto processors = std::max(1U, std::thread::hardware_concurrency());
    const auto workers = std::min<std::uint64_t>({static_cast<unsigned>(options_.runs),
                                                  processors * kRunsPerProcessor,
                                                  options_.max_sandboxes});
    {
      std::vector<std::jthread> threads;
      for (std::uint64_t worker = 0; worker < workers; ++worker)
        threads.emplace_back([&] {
          for (int at = next_++; at < options_.runs && !stopped(); at = next_++)
            rehearse(options_.seed + static_cast<std::uint64_t>(at), numbers);
        });
    }
    std::vector<output::ExtraCheck> seeds;
    for (const auto& [seed, check] : finished_)
      seeds.push_back(check);
    if (globals_.graceful().stop_requested()) return {run::kInterrupted, seeds};
    const auto failed =
        std::count_if(seeds.begin(), seeds.end(), [](const auto& seed) { return !seed.passed; });
    const std::chrono::duration<double, std::ratio<60>> minutes =
        std::chrono::steady_clock::now() - started_at;
    print_line(fmt::format("{} with faults, {} violated invariants; {:.1f} per minute",
                           base::count_of(seeds.size(), "run"),
                           failed,
                           static_cast<double>(seeds.size()) / minutes.count()));
    if (failed > 0) return {run::kFailed, seeds};
    return {not_started_ ? run::kRefused : run::kSuccess, seeds};
  }

 private:
  run::fs::path evidence_of(std::uint64_t seed) const {
    return globals_.state_dir / "faults" / fmt::format("seed-{}", seed);
  }

  bool stopped() const { return not_started_ || globals_.graceful().stop_requested(); }

  // Runs the upgrade with the chosen faults of the seed, all if `numbers` is empty. Returns nothing
  // if it could not be started or was canceled. `list` receives the faults.
  std::optional<FaultRunResult> run_once(std::uint64_t seed,
                                         const Numbers& numbers,
                                         std::vector<Fault>& list) {
    base::reap_detached();  // the servers of earlier sandboxes
    auto started = stopped() ? std::nullopt : start_();
    if (!started) {
      not_started_ = !globals_.graceful().stop_requested();
      return std::nullopt;
    }
    adapt(started->plan);
    faults::Sandbox sandbox{.plan = std::move(started->plan),
                            .directory = started->directory,
                            .natsctl = globals_.program,
                            .playbook = playbook_name_};
    {
      Session session(globals_, sandbox.plan);
      const auto preview = playbook::make_preview(session.plan, playbook_, session.view());
      list = faults::draw_faults(seed, session.plan, preview.steps);
      const auto now = session.poller->latest();
      sandbox.streams = replicated_streams(now);
      sandbox.only_in_memory = data_only_in_memory(now);
    }
    std::vector<Fault> chosen;
    for (std::size_t at = 0; at < list.size(); ++at) {
      if (numbers.empty() || numbers.contains(at + 1)) chosen.push_back(list[at]);
    }
    auto result = faults::run_with_faults(sandbox, chosen, globals_.graceful());
    if (result.canceled) {
      if (!stopped()) print_error(result.notes.back());
      not_started_ = true;
      return std::nullopt;
    }
    started->verify_data(result);
    if (globals_.graceful().stop_requested()) return std::nullopt;
    // That of the first run, not of the repetitions with fewer faults.
    std::error_code failed;
    if (!result.violations.empty() && !run::fs::exists(evidence_of(seed), failed))
      faults::keep_evidence(sandbox, evidence_of(seed));
    return result;
  }

  void rehearse(std::uint64_t seed, const Numbers& numbers) {
    std::error_code failed;
    run::fs::remove_all(evidence_of(seed), failed);
    std::vector<Fault> list;
    const auto result = run_once(seed, numbers, list);
    if (!result) return;
    std::string text;
    for (std::size_t at = 0; at < list.size(); ++at) {
      const bool chosen = numbers.empty() || numbers.contains(at + 1);
      text += fmt::format("  {}. {}: {}{}\n",
                          at + 1,
                          list[at].text(),
                          faults::find_kind(list[at].kind).meaning,
                          chosen ? "" : " (not injected)");
    }
    for (const auto& note : result->notes)
      text += fmt::format("  {}\n", note);
    for (const auto& violation : result->violations)
      text += fmt::format("  VIOLATED {}\n", violation.text());
    if (result->violations.empty()) text += "  all verified invariants hold\n";
    if (!result->violations.empty()) {
      const auto fewest = minimize(seed, numbers, list.size());
      text += fmt::format("  repeat it with: natsctl rehearse PLAN --seed {} --inject-faults={}\n",
                          seed,
                          text_of(fewest));
      text += fmt::format("  journals and logs: {}\n", evidence_of(seed).string());
    }
    const std::lock_guard lock(mutex_);
    print(fmt::format("\nseed {}\n{}", seed, text));
    finished_[seed] = {.name = fmt::format("seed {}", seed),
                       .passed = result->violations.empty(),
                       .details = text};
  }

  // Returns the fewest faults with which an invariant is still violated: leaves out one after the
  // other.
  Numbers minimize(std::uint64_t seed, Numbers numbers, std::size_t count) {
    const bool all = numbers.empty();
    for (std::size_t number = 1; all && number <= count; ++number)
      numbers.insert(number);
    for (const auto number : Numbers(numbers)) {
      if (numbers.size() == 1 || stopped()) break;
      auto fewer = numbers;
      fewer.erase(number);
      std::vector<Fault> list;
      const auto result = run_once(seed, fewer, list);
      if (result && !result->violations.empty()) numbers = fewer;
    }
    return numbers;
  }

  const Globals& globals_;
  const FaultOptions& options_;
  const std::string& playbook_name_;
  const playbook::Playbook& playbook_;
  const StartSandbox& start_;
  std::mutex mutex_;  // of the output and of finished_
  std::map<std::uint64_t, output::ExtraCheck> finished_;
  std::atomic<int> next_ = 0;
  std::atomic<bool> not_started_ = false;
};

// "1,3"; prints an error and returns nothing if the text is something else.
std::optional<Numbers> parse_numbers(const std::string& text) {
  Numbers numbers;
  if (text.empty()) return numbers;
  for (const auto& word : base::split(text, ',')) {
    const auto number = base::parse_int(word);
    if (!number || *number < 1) {
      print_error(fmt::format(
          "--inject-faults: invalid fault number '{}'; expected a list like 1,3", word));
      return std::nullopt;
    }
    numbers.insert(static_cast<std::size_t>(*number));
  }
  return numbers;
}

}  // namespace

FaultResults rehearse_faults(const Globals& globals,
                             const FaultOptions& options,
                             const std::string& playbook_name,
                             const playbook::Playbook& playbook,
                             const StartSandbox& start) {
  const auto numbers = parse_numbers(options.numbers);
  if (!numbers) return {run::kUsageError};
  auto seeded = options;
  if (seeded.seed == 0) seeded.seed = std::random_device()();
  return Rehearsals(globals, seeded, playbook_name, playbook, start).run(*numbers);
}

}  // namespace cli
