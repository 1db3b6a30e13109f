// SPDX-License-Identifier: Apache-2.0
#include "commands/control.h"

#include "base/text.h"
#include "base/user_name.h"
#include "checks/config_checks.h"
#include "checks/later_changes.h"
#include "commands/acceptance.h"
#include "commands/between_hops.h"
#include "commands/check.h"
#include "commands/execute_run.h"
#include "commands/follow_path.h"
#include "commands/known_builds.h"
#include "commands/monitoring_proxy.h"
#include "commands/operations/operation.h"
#include "commands/review.h"
#include "commands/roll_back_cluster.h"
#include "commands/unfinished_run.h"
#include "commands/upgrade.h"
#include "commands/web_page.h"
#include "output/console.h"
#include "output/overview.h"
#include "plan/plan_reader.h"
#include "playbook/operation_type.h"
#include "run/control_request.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"
#include "run/rollback_checks.h"
#include "run/run_state.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

namespace commands {

namespace {

// Returns the newest run, or the run that it left paused if the newest run has finished.
base::Result<std::string> find_default_run(const run::RunStore& store) {
  auto found = TRY(store.find({}));
  const auto events = run::load_path(store.journal_of(found));
  const auto state = events ? run::fold(*events) : run::RunState();
  if (state.phase != run::Phase::finished || !state.paused_run) return found;
  return store.find(state.paused_run->run);
}

// There is no default while a different run is active, because that may be on another cluster.
base::Result<std::string> find_run(const run::RunStore& store, const std::string& id) {
  if (!id.empty()) return store.find(id);
  auto found = TRY(find_default_run(store));
  const auto active = store.active_runs();
  if (active.empty() || active == std::vector{found}) return found;
  return base::Error(base::ErrorCode::invalid,
                     "name the run that you mean; active: " + base::join(active, ", "));
}

int fail_to_read(const Settings& settings, const base::Error& error) {
  const bool has_other_format = error.code == base::ErrorCode::refused;
  return output::fail(settings.output,
                      has_other_format ? run::Reason::usage_error : run::Reason::journal_failed,
                      error.what);
}

// The plan of a stored run, and the cluster in which it began.
struct ReopenedRun {
  plan::Plan plan = {};
  std::shared_ptr<Target> target = {};  // null after an error, which has been printed
  int exit_code = run::kUsageError;
};

ReopenedRun reopen_run(const Settings& settings, const run::RunState& state) {
  auto plan = load_plan_of_run(settings.store(), state);
  if (!plan || !add_acceptances_of_file(settings, *plan, state) || !has_required_tools(*plan))
    return {};
  auto [target, exit_code] = Target::restore(settings, state.run, *plan);
  return {.plan = *std::move(plan), .target = std::move(target), .exit_code = exit_code};
}

// Sends a control request to the natsctl process that executes the run.
int send_and_confirm(const run::RunStore& store,
                     const run::RunState& state,
                     run::ControlRequest request) {
  const auto run = run::path_id_of(state.run);
  const auto* next = state.path.is_between_hops ? "hop" : "node";
  if (auto sent = run::send_request(store, run, request, base::user_at_host()); !sent) {
    const bool is_refused = sent.error().code == base::ErrorCode::refused;
    return output::fail(sent.error(), is_refused ? run::kUsageError : run::kInternalError);
  }

  switch (request) {
    case run::ControlRequest::pause:
      output::print_line(fmt::format("run {} will pause before the next {}; resume it with: {}",
                                     run,
                                     next,
                                     run::command_line(state.state_dir, {"resume", run})));
      break;
    case run::ControlRequest::abort:
      output::print_line(fmt::format("run {} will abort before the next {}", run, next));
      break;
    case run::ControlRequest::rollback:
      output::print_line(fmt::format(
          "run {} will roll back all upgraded nodes instead of starting the next node", run));
      break;
    case run::ControlRequest::approve:
      output::print_line(fmt::format("run {} is approved and will continue", run));
      break;
  }
  return run::kSuccess;
}

// `natsctl resume` for a run that another process executes, and that waits for an approval or a hold.
int answer_waiting_run(const Settings& settings,
                       const run::RunState& state,
                       const RunOptions& options) {
  const auto run = run::path_id_of(state.run);
  const auto pause = run::command_line(state.state_dir, {"pause", run});
  const bool has_settings = !options.approve.empty() || !options.hold_while.empty() ||
                            !options.notify_file.empty() || !options.deadline.empty();
  if (state.question && !has_settings)
    return send_and_confirm(settings.store(), state, run::ControlRequest::approve);
  return output::fail(
      settings.output,
      run::Reason::locked,
      fmt::format(
          "run {} is still active. {}\nTo resume it with different options, pause it first: {}",
          run,
          run::describe_wait(state),
          pause));
}

bool is_taken_over(Session& session, const run::RunState& state) {
  const auto status =
      run::Leases(session.plan, session.executors, *session.clock, lease_options("", false)).read();
  return state.is_recorded && status &&
         (!status->record ||
          (status->record->run != state.run && !status->record->keeps_paused(state.run)));
}

// Checks a rollback, prints its plan and asks for confirmation. Returns an exit code if the
// rollback must not proceed. An active run performs the checks itself, once its current node is
// serving again.
std::optional<int> review_rollback(Session& session,
                                   const run::RunState& state,
                                   const ControlOptions& options,
                                   bool is_live) {
  const auto& settings = session.settings;
  const bool is_text = settings.output == output::Output::text;
  findings::Findings found;
  if (!is_live || options.dry_run) {
    found = run::check_rollback(session.plan, state, {session.executors, *session.poller});
    if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  }

  const auto overview = output::overview_of_rollback(
                            session.plan, state, session.poller->cached(), settings.terminal()) +
                        overview_of_target(session);
  if (options.dry_run) {
    if (is_text) output::print(overview + "\n");
    return print_verdict(settings, found, session.plan.policy.accept);
  }
  const int exit_code = confirm(session,
                                {.overview = overview,
                                 .findings = found,
                                 .action = "Roll back",
                                 .is_confirmed = options.yes});
  return exit_code == run::kSuccess ? std::nullopt : std::optional(exit_code);
}

// Starts a run that undoes this one, and takes it over if it is unfinished.
int undo_by_new_run(const Settings& settings,
                    const run::RunState& state,
                    PlanSource source,
                    ReopenedRun reopened,
                    const ControlOptions& options) {
  source.target = std::move(reopened.target);
  auto& plan = source.of_run;
  if (!plan) plan = std::move(reopened.plan);
  // Do not reuse these acceptances: a rollback changes the same keys, but with different effects.
  std::erase_if(plan->policy.accept.entries, [](const auto& entry) {
    return findings::id_of(entry) == plan::kConfigChangeRisk ||
           findings::id_of(entry) == checks::kPermissionRevoked.id;
  });
  plan->policy.accept.revoke(checks::kChangedSince.id);
  if (state.phase != run::Phase::finished) plan->policy.accept.add("unfinished-run:" + state.run);
  auto of_undo = settings;
  of_undo.cluster_arguments = state.cluster_arguments;
  if (options.dry_run) return check_plan(of_undo, source);
  return upgrade_cluster(of_undo,
                         {.source = source, .yes = options.yes, .run_options = options.run_options})
      .exit_code;
}

int undo_operation(const Settings& settings,
                   const run::RunState& state,
                   const ControlOptions& options) {
  auto source = operation_for(state.steps).undo(state);
  if (!source) return output::fail(settings.output, run::Reason::usage_error, source.error().what);
  auto reopened = reopen_run(settings, state);
  if (!reopened.target) return reopened.exit_code;
  return undo_by_new_run(settings, state, *std::move(source), std::move(reopened), options);
}

// Returns the source of a new run, unless the idle run can roll back by itself.
std::optional<PlanSource> find_new_undo_run(const Settings& settings,
                                            const run::RunState& state,
                                            const ReopenedRun& reopened) {
  Session session(settings, reopened.plan, reopened.target);
  auto source = undo_after_other_change(session, state);
  if (source && is_taken_over(session, state)) source.reset();
  return source;
}

// Without a run ID, a rollback never goes forward again.
int refuse_to_undo_rollback(const Settings& settings, const run::RunState& state) {
  const auto run = run::path_id_of(state.run);
  const auto command = [&](const char* name) {
    return run::command_line(state.state_dir, {name, run});
  };
  return output::fail(
      settings.output,
      state.succeeded() ? run::Reason::succeeded : run::Reason::usage_error,
      fmt::format("the last run was itself a rollback: {}\n{}To undo it: {}",
                  run::message_of(state),
                  run::can_resume(state) ? "To finish it: " + command("resume") + "\n" : "",
                  command("rollback")));
}

// Returns whether others have returned every server of a finished run to its previous version.
bool is_rolled_back_by_others(const Session& session, const run::RunState& state) {
  if (state.phase != run::Phase::finished || !state.undo.empty()) return false;
  const auto now = session.poller->fetch();
  const auto nodes = run::nodes_to_roll_back(state, now);
  return !nodes.empty() && std::ranges::all_of(nodes, [&](const std::string& node) {
    const auto running = release::running_version(*session.plan.find(node), now);
    return !running.empty() && running == state.version_before(node);
  });
}

// Each rollback of a path undoes one hop: the last one that is still in effect.
run::RunState find_hop_to_roll_back(const run::RunState& state) {
  const auto* reached = run::last_reached_hop(state);
  const bool has_no_effect = state.phase == run::Phase::finished && state.undo.empty() &&
                             run::assess_rollback(state, {}) == run::Rollback::nothing_to_undo;
  return has_no_effect && reached != nullptr ? *reached : state;
}

}  // namespace

int resume_run(const Settings& settings, const ControlOptions& options) {
  const auto store = settings.store();
  const auto run = find_run(store, options.run);
  if (!run) return output::fail(settings.output, run::Reason::usage_error, run.error().what);
  const auto events = run::load_path(store.journal_of(*run));
  if (!events) return fail_to_read(settings, events.error());
  const auto state = run::fold(*events);

  if (events->empty()) {
    return output::fail(
        settings.output,
        run::Reason::usage_error,
        fmt::format("run {} stopped before its first step; start a new one with: natsctl upgrade",
                    *run));
  }
  if ((state.question || state.hold) && store.is_active(*run))
    return answer_waiting_run(settings, state, options.run_options);

  const auto run_options = with_site(settings, options.run_options);
  if (!run_options) return run::kUsageError;
  if (has_next_hop(settings, state)) return resume_path(settings, *run, *run_options);
  if (!run::can_resume(state)) {
    const bool has_succeeded = run::result_of(state) == run::Reason::succeeded;
    return output::fail(
        settings.output,
        has_succeeded ? run::Reason::succeeded : run::Reason::usage_error,
        fmt::format("run {} has already finished: {}", *run, run::message_of(state)));
  }

  auto reopened = reopen_run(settings, state);
  if (!reopened.target) return reopened.exit_code;

  RunSummary summary;
  {  // the session stops polling at the end of this scope
    Session session(settings, std::move(reopened.plan), std::move(reopened.target));
    use_known_builds(session, state);
    // On failure, the already staged releases are enough. A recovery restart installs nothing.
    if (!playbook::operation_of(state.steps).restarts_faulty_server) session.complete_releases();
    MonitoringProxy proxy(session);
    if (const int exit_code = store.is_active(*run) ? run::kSuccess : proxy.open(true))
      return exit_code;
    summary = proxy.after(resume(session, state.run, *run_options));
  }
  return follow_path(settings, std::move(summary), *run_options);
}

int send_or_execute(const Settings& settings,
                    const ControlOptions& options,
                    run::ControlRequest request) {
  const auto store = settings.store();
  const auto run = find_run(store, options.run);
  if (!run) return output::fail(settings.output, run::Reason::usage_error, run.error().what);
  const auto events = run::load_path(store.journal_of(*run));
  if (!events) return fail_to_read(settings, events.error());
  const auto whole = run::fold(*events);

  const bool is_running = store.is_active(*run);
  const bool is_rollback = request == run::ControlRequest::rollback;
  const auto& state = is_rollback && !is_running ? find_hop_to_roll_back(whole) : whole;
  if (is_rollback && !is_running && playbook::operation_of(state.steps).is_undone_by_new_run)
    return undo_operation(settings, state, options);
  if (is_rollback && options.run.empty() && whole.is_rollback)
    return refuse_to_undo_rollback(settings, whole);
  auto rejection = run::rejection_reason(request, state, is_running);
  if (events->empty()) rejection = fmt::format("run {} stopped before its first step", *run);
  if (rejection) return output::fail(settings.output, run::Reason::usage_error, *rejection);
  if (is_running && !is_rollback) return send_and_confirm(store, state, request);
  if (state.path.is_between_hops && !is_rollback)
    return abort_idle_path(settings, *run, options.run_options);

  auto reopened = reopen_run(settings, state);
  if (!reopened.target) return reopened.exit_code;
  if (is_rollback && !is_running) {
    if (auto source = find_new_undo_run(settings, state, reopened))
      return undo_by_new_run(settings, state, *std::move(source), std::move(reopened), options);
  }
  Session session(settings, std::move(reopened.plan), std::move(reopened.target));
  if (is_rollback && !is_running && is_rolled_back_by_others(session, state)) {
    return output::fail(
        settings.output,
        run::Reason::succeeded,
        fmt::format("nothing to do: every server of run {} already runs its previous version",
                    *run));
  }
  MonitoringProxy proxy(session);
  if (!is_running && !options.dry_run) {
    if (const int exit_code = proxy.open(!is_rollback || options.yes)) return exit_code;
  }

  // Skip the confirmation for a run that was taken over, because the request only ends that run.
  if (is_rollback && (is_running || options.dry_run || !is_taken_over(session, state))) {
    if (const auto exit_code = review_rollback(session, state, options, is_running))
      return *exit_code;
  }

  // The run may have stopped during the confirmation prompt.
  if (is_running && store.is_active(*run)) return send_and_confirm(store, state, request);
  // Needed only if the temporary node was removed.
  if (!playbook::operation_of(state.steps).restarts_faulty_server) session.complete_releases();
  return proxy.after(handle_idle_run(session, state.run, request, options.run_options)).exit_code();
}

}  // namespace commands
