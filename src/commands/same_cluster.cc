// SPDX-License-Identifier: Apache-2.0
#include "commands/same_cluster.h"

#include "base/text.h"
#include "commands/execute_run.h"
#include "platform/runbook.h"
#include "run/journal.h"

#include <algorithm>

namespace commands {

bool may_be_same_cluster(const run::RunStore& store,
                         const run::RunState& stored,
                         const plan::Plan& plan,
                         const StoredTarget& target) {
  const auto other_plan = load_plan_of_run(store, stored);
  const auto is_shared = [&](const plan::Node& node) {
    const auto* same = other_plan->find(node.name);
    return same != nullptr && same->client == node.client;
  };
  if (other_plan && std::ranges::none_of(plan.nodes, is_shared)) return false;
  const auto other = read_target(store, stored.run);
  return !other || !*other || std::ranges::all_of((*other)->places, [&](const auto& entry) {
    const auto now = target.places.find(entry.first);
    return now == target.places.end() || platform::describe_move(entry.second, now->second).empty();
  });
}

std::string state_lock_name(const Session& session) {
  std::set<std::string> parts;
  for (const auto* list : {&session.plan.nodes, &session.plan.excluded_nodes}) {
    for (const auto& node : *list)
      parts.insert(base::join(
          {node.name, node.client.text(), node.executor.host, platform::service_name(node)}, " "));
  }
  for (const auto& [node, place] : session.stored_target().places) {
    if (!session.plan.is_member(node)) continue;
    for (const auto& [name, value] : place.settings)
      parts.insert(base::join({name, value}, " "));
  }
  return base::join({parts.begin(), parts.end()}, "\n");
}

std::optional<run::LockHolder> find_lock_holder(const Session& session) {
  const auto store = session.settings.store();
  if (auto holder = store.holder_of_cluster(state_lock_name(session))) return holder;
  for (const auto& run : store.active_runs()) {
    const auto events = run::load_journal(store.journal_of(run));
    if (events && !events->empty() &&
        may_be_same_cluster(store, run::fold(*events), session.plan, session.stored_target()))
      return store.holder_of_run(run);
  }
  return std::nullopt;
}

}  // namespace commands
