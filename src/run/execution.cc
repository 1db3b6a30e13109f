// SPDX-License-Identifier: Apache-2.0
#include "run/execution.h"

#include "actions/common/reconnects.h"
#include "base/contains.h"
#include "base/first_few.h"
#include "base/wait.h"
#include "cluster/snapshot_summary.h"
#include "gates/conditions.h"
#include "platform/for_each_node_parallel.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include <fmt/format.h>

namespace run {

namespace {

std::map<std::string, std::uint64_t> find_server_pids(RunnerContext& context,
                                                      const std::vector<std::string>& nodes) {
  std::vector<const plan::Node*> reachable;
  for (const auto& node : nodes) {
    if (context.executors.contains(node)) reachable.push_back(context.plan.find(node));
  }
  std::mutex mutex;
  std::map<std::string, std::uint64_t> pids;
  platform::for_each_node_parallel(reachable, [&](const plan::Node& node) {
    const auto facts = context.executors.at(node.name)->facts();
    const std::lock_guard guard(mutex);
    if (facts && facts->running)
      pids[node.name] = static_cast<std::uint64_t>(facts->running->id.pid);
  });
  return pids;
}

// Returns a suffix for the result that names the applications of these findings.
std::string describe_missing(const findings::Findings& missing) {
  constexpr std::size_t kMaxNames = 5;
  std::vector<std::string> names;
  for (const auto& finding : missing) {
    if (!finding.subject.empty()) names.push_back(finding.subject);
  }
  if (names.empty())
    return ", but it is unknown whether all clients are back: " + missing.front().what;
  return ", but disconnected clients have not returned: " + base::first_few(names, kMaxNames) +
         "; check their logs and restart them";
}

}  // namespace

Execution::Execution(RunnerContext& runner_context, RunnerOptions runner_options, Journal& journal)
    : context(runner_context),
      options(std::move(runner_options)),
      recorder(journal),
      leases(context.plan,
             context.lease_executors,
             context.clock,
             {.run = journal.run(), .process = options.process, .host = options.host},
             options.take_over),
      steps(context, recorder, leases) {}

Reason Execution::missing_lease_reason() const {
  return steps.has_made_changes() ? Reason::lease_lost : Reason::locked;
}

base::Result<void> Execution::record_acceptances() {
  auto entries = context.plan.policy.accept.entries;
  std::erase_if(entries,
                [&](const auto& entry) { return base::contains(state().accepted.entries, entry); });
  if (entries.empty()) return {};
  return recorder.record({.data = RisksAccepted{std::move(entries)}});
}

base::Result<void> Execution::record_approval(const std::string& node, const std::string& by) {
  return recorder.record({.node = node, .text = "approved by " + by, .data = ApprovalGiven{by}});
}

bool Execution::is_stop_requested() const {
  const bool is_late = options.deadline && context.clock.now() >= *options.deadline;
  return is_late || options.graceful.stop_requested() ||
         (options.pending_request && options.pending_request());
}

// A stream without a visible leader would be missing from a baseline, and its loss unnoticed.
base::Result<void> Execution::check_complete(const cluster::Snapshot& snapshot) const {
  const auto& nodes = snapshot.nodes;
  if (std::none_of(nodes.begin(), nodes.end(), [](const auto& node) {
        return cluster::has_jetstream(node.second);
      }))
    return {};
  const auto results = gates::evaluate(
      {"raft-groups-have-leader"},
      {context.plan, playbook::Step(), snapshot, state().before, context.clock.now()});
  if (gates::all_met(results)) return {};
  return base::Error(base::ErrorCode::timeout,
                     "cannot record the state of JetStream: " + gates::describe_unmet(results));
}

base::Result<cluster::Snapshot> Execution::wait_for_complete_snapshot(const playbook::Step& step) {
  cluster::Snapshot snapshot;
  base::Result<void> complete;
  const auto is_complete = [&] {
    snapshot = context.poller.poll_now();
    complete = check_complete(snapshot);
    if (!complete) steps.report_progress(step, complete.error().what);
    return static_cast<bool>(complete);
  };
  TRY(base::wait_until({.timeout = context.plan.policy.gates.timeout},
                       is_complete,
                       {.clock = &context.clock, .stop = options.graceful}));
  TRY(complete);
  return snapshot;
}

base::Result<void> Execution::record_baseline(const cluster::Snapshot& snapshot,
                                              const std::vector<std::string>& nodes,
                                              const std::string& version) {
  const auto pids = find_server_pids(context, nodes);
  TRY(base::check_canceled());  // the snapshot may be old, and PIDs may be missing
  cluster::Baseline baseline;
  for (const auto& node : nodes) {
    const auto* sample = snapshot.find(node);
    if (sample == nullptr || !sample->varz) continue;
    auto& before = baseline[node];
    before = cluster::node_baseline(node, snapshot);
    if (!version.empty()) before.version = version;
    if (const auto pid = pids.find(node); pid != pids.end()) before.server_pid = pid->second;
  }
  // The JetStream state is recorded per node before its change, and once for the cluster, from the
  // first complete snapshot.
  const bool is_first =
      !state().before.contains(cluster::kWholeCluster) && check_complete(snapshot);
  for (const auto& node : nodes) {
    if (!baseline.contains(node) || !baseline[node].jetstream) continue;
    if (is_first) baseline[cluster::kWholeCluster].jetstream = baseline[node].jetstream;
    if (state().before.empty()) baseline[node].jetstream.reset();
  }
  return recorder.record({.data = BaselineRecorded{std::move(baseline)}});
}

base::Result<Outcome> Execution::finish_unless_clients_missing(Reason reason,
                                                               const std::string& text) {
  const auto found = actions::find_missing_clients(context.poller, recorder.directory());
  if (!found.empty()) TRY(recorder.record({.data = FindingsRecorded{found}}));
  const auto missing = findings::blocking(found, context.plan.policy.accept);
  if (missing.empty()) return Outcome::finished(reason, text);
  auto outcome = Outcome::finished(Reason::clients_missing, text + describe_missing(missing));
  for (const auto& finding : missing)
    outcome.risks.push_back(findings::entry_for(finding));
  return outcome;
}

base::Result<void> Execution::remove_temp_node_files() {
  const auto& list = state().steps.list;
  const auto step = std::ranges::find_if(list, [&](const playbook::Step& one) {
    return one.type().concerns_temp_node() && state().ever_touched.contains(one.id);
  });
  if (state().temp_node_present || step == list.end() || !context.executors.contains(step->node))
    return {};
  auto removed = context.executors.at(step->node)->forget();
  if (!removed) return std::move(removed).error().in("The files of " + step->node + " remain");
  return {};
}

}  // namespace run
