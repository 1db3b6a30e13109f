// SPDX-License-Identifier: Apache-2.0
#include "commands/follow_path.h"

#include "base/user_name.h"
#include "commands/monitoring_proxy.h"
#include "commands/previous_run.h"
#include "commands/review.h"
#include "commands/run_controls.h"
#include "commands/same_cluster.h"
#include "commands/window.h"
#include "plan/plan_reader.h"
#include "run/exit_watch.h"
#include "run/path_reader.h"
#include "run/recovery_options.h"

namespace commands {

namespace {

std::optional<plan::Plan> load_next_hop_plan(const Settings& settings, const run::RunState& state) {
  const auto text = base::read_file(settings.store().next_plan_of(state.run));
  if (!text || !state.succeeded()) return std::nullopt;
  base::Problems problems;
  auto plan = plan::parse_plan(state.plan_file, *text, problems);
  print_problems(problems);
  if (plan) plan->policy.accept.add_all(state.accepted.entries);
  return plan;
}

using Refusal = std::optional<output::FailureCapture::Failure>;

// Returns why the path stops after this attempt at a hop, unless that hop decides. `refusal` is what
// the attempt would have printed as its result.
std::optional<PathStop> find_stop_after(const Hop& hop,
                                        const Refusal& refusal,
                                        const std::string& target) {
  if (const auto* stop = std::get_if<PathStop>(&hop)) return *stop;
  if (const auto* summary = std::get_if<RunSummary>(&hop); summary && !summary->run.empty()) {
    if (!summary->path || summary->reason == run::Reason::succeeded) return std::nullopt;
    const auto state = run::fold(summary->events);
    return refused_hop(target, state.message, state.ending.risks);
  }
  if (refusal && refusal->reason == run::Reason::interrupted) return interrupted_path();
  return refused_hop(target, refusal ? refusal->text : "the next hop was not started");
}

Hop wait_and_run_hop(Session& session,
                     const run::RunState& reached,
                     PromptOptions prompt,
                     const RunOptions& options) {
  MonitoringProxy proxy(session);
  if (const int exit_code = proxy.open(prompt.yes)) return exit_code;
  if (auto stop = wait_for_next_hop(session, reached, prompt.resumed_by, options))
    return *std::move(stop);

  prompt.inherited = findings::with_id(reached.findings, kServerMissing.id);
  const auto now = session.poller->fetch(cluster::Freshness::health());
  findings::append(prompt.inherited, run::find_crashes_since(reached, now, session.executors));
  auto hop = run_next_hop(session, std::move(prompt), options);
  if (auto* summary = std::get_if<RunSummary>(&hop)) *summary = proxy.after(std::move(*summary));
  return hop;
}

// Leads options.path from the hop that it has `reached` through the next one, which is that of the
// session's plan. The exit code is always that of the path.
Hop continue_path(Session& session,
                  const run::RunState& reached,
                  PromptOptions prompt,
                  RunOptions options) {
  if (const auto left = time_left_until(options.deadline))  // the wait is part of the window
    options.deadline = base::format_time(session.clock->wall() + *left);
  Hop hop;
  Refusal refusal;
  {
    const output::FailureCapture capture(refusal);
    hop = wait_and_run_hop(session, reached, std::move(prompt), options);
  }
  if (const auto stop = find_stop_after(hop, refusal, session.plan.release.version))
    return stop_path(session.settings, *stop, options);
  if (refusal) output::fail(session.settings.output, refusal->reason, refusal->text);
  return hop;
}

// Continues options.path with the plan that its last hop has stored.
Hop continue_stored_path(const Settings& settings,
                         const std::string& resumed_by,
                         RunOptions options) {
  const auto refuse = [&](const std::string& cause) {
    return stop_path(settings, {{run::Reason::hop_refused}, "cannot continue: " + cause}, options);
  };
  const auto events = run::load_path(settings.store().journal_of(options.path->run));
  if (!events) return refuse(events.error().what);
  const auto state = run::fold(*events);
  const auto* reached = run::last_reached_hop(state);
  auto next = reached ? load_next_hop_plan(settings, *reached) : std::nullopt;
  if (!next) return refuse("the plan of the next hop cannot be read");
  next->policy.accept.add_all(state.accepted.entries);

  // Like any resume, one that is refused leaves the run as it is. Otherwise the result is the path's.
  auto of_target = settings;
  if (resumed_by.empty()) of_target.output = output::Output::text;
  auto [target, refusal] = Target::restore(of_target, reached->run, *next);
  if (!target && !resumed_by.empty()) return refusal;
  if (!target && settings.graceful().stop_requested())
    return stop_path(settings, interrupted_path(), options);
  if (!target) return refuse("the target of the run has changed, or cannot be reached");

  // Keep the original arguments, so that a failed hop can be retried with the original command.
  auto of_path = settings;
  of_path.arguments = state.arguments;
  of_path.cluster_arguments = state.cluster_arguments;
  Session session(of_path, *std::move(next), std::move(target));
  options.inherited = controls_for_next_hop(*reached);
  return continue_path(session, *reached, {.yes = true, .resumed_by = resumed_by}, options);
}

}  // namespace

Hop run_first_hop(Session& session, PromptOptions prompt, RunOptions options) {
  const auto& settings = session.settings;
  const auto open = find_open_path(session);
  if (!open) return run_next_hop(session, prompt, options);
  auto held = hold_path(settings, open->run);
  if (!held) return output::fail(settings.output, run::Reason::locked, held.error().what);

  const auto* reached = run::last_reached_hop(*open);
  if (reached && settings.command == run::kUpgrade && session.plan.only.empty() &&
      session.plan.release.version == run::target_of(*open)) {
    options.path = *std::move(held);
    prompt.resumed_by = base::user_at_host();
    return continue_path(session, *reached, prompt, options);
  }
  held->lock.reset();
  auto hop = run_next_hop(session, prompt, options);
  if (const auto* summary = std::get_if<RunSummary>(&hop);
      summary && has_taken_effect(run::fold(summary->events))) {
    if (const auto ended = supersede_path(settings, *open, summary->run); !ended)
      output::print_error(ended.error().what);
  }
  return hop;
}

bool has_next_hop(const Settings& settings, const run::RunState& state) {
  if (state.path.is_between_hops) return run::can_resume(state);
  // An earlier natsctl has recorded neither the path nor its end.
  const auto next = load_next_hop_plan(settings, state);
  if (!next) return false;
  const auto target = read_target(settings.store(), state.run);
  const auto previous = find_previous_run(
      settings.store(), *next, target ? target->value_or(StoredTarget()) : StoredTarget());
  return previous && previous->run == state.run;
}

int follow_path(const Settings& settings, RunSummary last, RunOptions options) {
  // A summary without a run stands for one that is resumed between two hops.
  while (last.path) {
    options.path = last.path;
    if (!last.deadline.empty()) options.deadline = last.deadline;
    if (last.reason != run::Reason::succeeded) {  // a resumed hop was refused
      return stop_path(
          settings, *find_stop_after(last, {}, run::target_of(run::fold(last.events))), options);
    }
    auto hop =
        continue_stored_path(settings, last.run.empty() ? base::user_at_host() : "", options);
    if (const auto* exit_code = std::get_if<int>(&hop)) return *exit_code;
    last = std::get<RunSummary>(std::move(hop));
  }
  return last.exit_code();
}

int resume_path(const Settings& settings, const std::string& run, const RunOptions& options) {
  auto held = hold_path(settings, run);
  if (!held) return output::fail(settings.output, run::Reason::locked, held.error().what);
  return follow_path(
      settings, {.reason = run::Reason::succeeded, .path = *std::move(held)}, options);
}

}  // namespace commands
