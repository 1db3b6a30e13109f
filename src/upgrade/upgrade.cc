// SPDX-License-Identifier: Apache-2.0
#include "upgrade/upgrade.h"

#include "base/text.h"
#include "output/overview.h"
#include "run/ways_out.h"
#include "upgrade/previous_run.h"

#include <algorithm>

#include <fmt/format.h>

namespace upgrade {

namespace {

// The run repeats the checks if the confirmation took longer.
constexpr auto kMaxAgeOfReview = std::chrono::minutes(1);

bool changes_anything(const playbook::Steps& steps) {
  return std::ranges::any_of(steps.list, [](const auto& step) { return step.type().changes(); });
}

std::string action_of(const playbook::Playbook& playbook, const playbook::Steps& steps) {
  switch (playbook::release_change_of(steps)) {
    case playbook::ReleaseChange::none:
      return "Run the playbook " + playbook.name;
    case playbook::ReleaseChange::downgrade:
      return "Downgrade";
    case playbook::ReleaseChange::any:
      break;
  }
  return "Upgrade";
}

std::string success_message(const plan::Plan& plan, const cluster::Snapshot& before) {
  auto text = fmt::format(
      "{} runs {}", plan.cluster.empty() ? "the cluster" : plan.cluster, plan.release.version);
  if (const auto other = output::other_releases(plan, before); !other.empty())
    text += " (was " + other + ")";
  if (plan.excluded_servers.empty()) return text;
  return fmt::format("{}; excluded by the plan: {}", text, base::join(plan.excluded_servers, ", "));
}

// Executes the new run, which continues or replaces the previous one.
int execute_after(const run::RunState& previous,
                  Session& session,
                  NewRun new_run,
                  const RunOptions& options) {
  const auto described = describe_for_checks(previous, session.plan);
  const bool is_unfinished = !described.pending_work.empty();
  if (described.is_repeated) new_run.repeats = previous.run;
  if (is_unfinished && !previous.scaled.empty()) {
    new_run.verified += fmt::format("; run {} left additional replicas; remove them with {}",
                                    previous.run,
                                    actions::restore_commands(previous.scaled));
  }
  const auto summary = execute_run(session, new_run, options);
  if (is_unfinished && has_taken_effect(run::fold(summary.events))) {
    if (const auto done = abandon_run(session, previous.run, summary.run); !done)
      output::print_error(done.error().what);
  }
  return summary.exit_code();
}

}  // namespace

int upgrade_cluster(const Settings& settings, const UpgradeOptions& options) {
  auto run_options = options.run_options;
  if (!run_options.deadline.empty() && !duration_option("--deadline", run_options.deadline))
    return run::kUsageError;
  const auto session = Session::open(settings, options.files.plan);
  const auto playbook =
      session ? load_playbook(session->plan, options.files.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  // The checks would only report the effects of the other run.
  if (const auto holder = settings.store().holder()) {
    return output::fail(
        settings.output,
        run::Reason::locked,
        fmt::format("{}: held by {}; watch it with: {}",
                    (settings.state_dir / "lock").string(),
                    holder->description,
                    run::command_line(settings.state_dir_option(), {"journal", "--follow"})));
  }
  const auto review = review_cluster(*session, *playbook);
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  // The findings may be the effects of a run elsewhere, and their remedies would disturb it.
  if (!run_options.take_over &&
      !findings::blocking(review.findings, session->plan.policy.accept).empty()) {
    if (const auto other = describe_other_run(*session); !other.empty())
      return output::fail(settings.output,
                          run::Reason::locked,
                          other + "; if that natsctl no longer runs, pass --take-over");
  }
  const auto reviewed_at = session->clock->now();
  const bool needs_answer =
      changes_anything(review.preview.steps) ||
      !findings::blocking(review.findings, session->plan.policy.accept).empty();
  if (const int exit_code = confirm(*session,
                                    {.overview = overview_text(*session, review),
                                     .findings = review.findings,
                                     .action = action_of(*playbook, review.preview.steps),
                                     .is_confirmed = options.yes || !needs_answer}))
    return exit_code;
  run_options.is_checked = session->clock->now() - reviewed_at < kMaxAgeOfReview;
  const NewRun new_run{.steps = review.preview.steps,
                       .forecast = review.preview.chosen,
                       .playbook = playbook->name,
                       .command = "upgrade",
                       .verified = success_message(session->plan, review.now),
                       .findings = review.findings};
  if (review.previous_run)
    return execute_after(*review.previous_run, *session, new_run, run_options);
  return execute_run(*session, new_run, run_options).exit_code();
}

}  // namespace upgrade
