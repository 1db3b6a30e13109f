// SPDX-License-Identifier: Apache-2.0
#include "upgrade/upgrade.h"

#include "base/text.h"
#include "output/findings_text.h"
#include "playbook/render.h"
#include "upgrade/previous_run.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

namespace upgrade {

namespace {

// The run repeats the checks if the confirmation took longer.
constexpr auto kMaxAgeOfReview = std::chrono::minutes(1);

bool changes_anything(const playbook::Steps& steps) {
  return std::ranges::any_of(steps.list, [](const auto& step) { return step.type().changes(); });
}

std::string question_about(const findings::Findings& risks) {
  std::set<std::string> ids;
  for (const auto& risk : risks)
    ids.insert(risk.id);
  if (ids.empty()) return "Execute these steps?";
  return fmt::format("Execute these steps and accept {}?", base::count_of(ids.size(), "risk"));
}

// Shows the review, and lets the operator decide on the risks that are not accepted yet. Returns 0
// to go on, otherwise the exit code.
int confirm(Session& session, const Review& review, bool yes) {
  const auto& settings = session.settings;
  auto& accepted = session.plan.policy.accept;
  const auto open = findings::blocking(review.findings, accepted);
  const bool is_text = settings.output == output::Output::text;
  const bool has_error =
      std::ranges::find(open, findings::Severity::error, &findings::Finding::severity) !=
      open.end();
  // JSON output shows no risks before the prompt, so a confirmation cannot accept them.
  const bool can_accept = is_text && !yes && output::can_ask();
  if (has_error || (!open.empty() && !can_accept))
    return print_verdict(settings, review.findings, accepted);
  if (is_text) {
    output::print(playbook::to_text(session.plan, review.preview) + "\n" +
                  output::findings_text(review.findings, accepted, settings.terminal()));
  }
  if (yes || (open.empty() && !changes_anything(review.preview.steps))) return run::kSuccess;
  if (const int exit_code = output::ask_to_confirm(question_about(open))) return exit_code;
  for (const auto& risk : open)
    accepted.add(findings::entry_for(risk));
  return run::kSuccess;
}

std::string success_message(const plan::Plan& plan) {
  auto text = "every node runs " + plan.release.version;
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
        fmt::format("{}: held by {}", (settings.state_dir / "lock").string(), holder->description));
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
  if (const int exit_code = confirm(*session, review, options.yes)) return exit_code;
  run_options.is_checked = session->clock->now() - reviewed_at < kMaxAgeOfReview;
  const NewRun new_run{.steps = review.preview.steps,
                       .forecast = review.preview.chosen,
                       .playbook = playbook->name,
                       .command = "upgrade",
                       .verified = success_message(session->plan),
                       .findings = review.findings};
  if (review.previous_run)
    return execute_after(*review.previous_run, *session, new_run, run_options);
  return execute_run(*session, new_run, run_options).exit_code();
}

}  // namespace upgrade
