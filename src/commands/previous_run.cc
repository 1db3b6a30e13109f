// SPDX-License-Identifier: Apache-2.0
#include "commands/previous_run.h"

#include "commands/same_cluster.h"
#include "run/journal.h"
#include "run/next_steps.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"

#include <ranges>

namespace commands {

bool has_taken_effect(const run::RunState& state) {
  return run::changed_the_cluster(state) || state.succeeded();
}

std::optional<run::RunState> find_previous_run(const run::RunStore& store,
                                               const plan::Plan& plan,
                                               const StoredTarget& target) {
  const auto runs = store.runs();
  for (auto id = runs.rbegin(); id != runs.rend(); ++id) {
    const auto events = run::load_journal(store.journal_of(*id));
    if (!events) continue;  // a run with an unreadable journal cannot be resumed
    auto state = run::fold(*events);
    if (state.command != "upgrade" || state.paused_run || !has_taken_effect(state)) continue;
    if (!may_be_same_cluster(store, state, plan, target)) continue;
    return store.holder_of_run(*id) ? std::nullopt : std::optional(std::move(state));
  }
  return {};
}

std::optional<run::RunState> find_previous_run(const Session& session) {
  return find_previous_run(session.settings.store(), session.plan, session.stored_target());
}

std::optional<run::RunState> find_open_path(const Session& session) {
  const auto previous = find_previous_run(session);
  if (!previous || !(previous->path.is_between_hops || run::is_later_hop(previous->run)))
    return std::nullopt;
  const auto events = run::load_path(session.settings.store().journal_of(previous->run));
  auto state = events ? run::fold(*events) : run::RunState();
  if (!state.path.is_between_hops || !run::can_resume(state)) return std::nullopt;
  return state;
}

std::string find_resumable_run(const Session& session) {
  const auto store = session.settings.store();
  for (const auto& id : store.paths() | std::views::reverse) {
    const auto events = run::load_path(store.journal_of(id));
    if (!events || events->empty()) continue;
    const auto state = run::fold(*events);
    if (may_be_same_cluster(store, state, session.plan, session.stored_target()))
      return run::can_resume(state) ? id : "";
  }
  return {};
}

base::Result<void> abandon_run(const Session& session,
                               const std::string& run,
                               const std::string& successor) {
  const auto store = session.settings.store();
  const auto lock =
      TRY(store.lock(state_lock_name(session), {.description = "natsctl upgrade", .run = run}));
  auto journal = TRY(run::Journal::reopen(store.journal_of(run), *session.clock));
  TRY(journal.append({.text = "taken over by run " + run::path_id_of(successor),
                      .data = run::RunFinished{{.reason = run::Reason::superseded}}}));
  return {};
}

}  // namespace commands
