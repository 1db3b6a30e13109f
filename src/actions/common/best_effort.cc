// SPDX-License-Identifier: Apache-2.0
#include "actions/common/best_effort.h"

#include "actions/jetstream/replicas.h"
#include "base/first_few.h"
#include "findings/acceptances.h"

#include <fmt/core.h>

namespace actions {

namespace {

base::Result<void> require_accepted_risks(Context& context,
                                          const BestEffortTask& task,
                                          const Failures& failures) {
  // Poll again to skip groups that failed only because an application deleted them.
  const auto now = TRY(poll_all_streams(context));
  findings::Findings risks;
  for (const auto& [key, group] : cluster::raft_groups(now)) {
    if (!failures.contains(key)) continue;
    if (auto risk = task.risk(group, failures.at(key))) risks.push_back(*std::move(risk));
  }
  return findings::refusal(risks, context.plan.policy.accept);
}

}  // namespace

std::string name_groups(const GroupKeys& keys) {
  constexpr std::size_t kMaxNamedGroups = 5;
  return base::first_few({keys.begin(), keys.end()}, kMaxNamedGroups);
}

void note_failures(const Context& context, const std::string& failure, const Failures& failures) {
  std::map<std::string, GroupKeys> by_reason;
  for (const auto& [key, reason] : failures)
    by_reason[reason].insert(key);
  for (const auto& [reason, keys] : by_reason)
    context.add_note(fmt::format("{}: {} ({})", failure, name_groups(keys), reason));
}

base::Result<void> run_best_effort(Context& context, const BestEffortTask& task) {
  const auto failures = task.attempt();
  if (!failures) {
    if (task.risk || failures.error().code == base::ErrorCode::canceled) return failures.error();
    context.add_note(task.failure + ": " + failures.error().what);
    return {};
  }
  if (failures->empty()) return {};
  if (task.undo) TRY(task.undo(keys_of(*failures)));
  if (task.risk) TRY(require_accepted_risks(context, task, *failures));
  note_failures(context, task.failure, *failures);
  return {};
}

base::Result<void> require_success(const base::Result<Failures>& failures) {
  if (!failures) return failures.error();
  if (failures->empty()) return {};
  const auto& [key, reason] = *failures->begin();
  return base::Error(base::ErrorCode::timeout, reason).in(key);
}

}  // namespace actions
