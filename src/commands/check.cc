// SPDX-License-Identifier: Apache-2.0
#include "commands/check.h"

#include "base/text.h"
#include "checks/version_facts.h"
#include "cluster/cluster_diagnosis.h"
#include "commands/advisory_text.h"
#include "commands/cluster_summary.h"
#include "commands/fleet.h"
#include "commands/monitoring_proxy.h"
#include "commands/operations/recovery_restart.h"
#include "commands/release_advice.h"
#include "commands/review.h"
#include "commands/run_controls.h"
#include "commands/unfinished_run.h"
#include "commands/window.h"
#include "output/findings_text.h"
#include "output/overview.h"
#include "playbook/render.h"

#include <functional>

#include <fmt/core.h>

namespace commands {

namespace {

using FinishReview = std::function<int(const Review&, VerdictContext)>;

bool has_target(const PlanSource& source, const Review& review) {
  return source.names_release() || !source.playbook.empty() || !source.maintenance.empty() ||
         (source.is_file() && !output::other_releases(review.plan, review.now).empty());
}

// Reviews the cluster of a plan, prints the overview if the output is text, and calls `finish`.
int with_review(const Settings& settings,
                const PlanSource& source,
                const RunOptions& options,
                const FinishReview& finish) {
  announce_review(settings);
  const auto [session, failure] = open_session(settings, source);
  if (!session) return failure;
  const auto playbook = load_playbook(*session);
  if (!playbook) return run::kUsageError;
  if (needs_monitoring_proxy(*session)) return review_unmonitored(*session);
  const auto unfinished = read_unfinished_run(*session);
  const auto recovery_restart =
      unfinished.obstacle.empty() ? review_recovery_restart(*session, *playbook) : std::nullopt;
  auto review =
      recovery_restart ? *recovery_restart : review_cluster(*session, *playbook, unfinished);
  findings::append(review.findings, check_pauses(review, options));
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  if (const int exit_code = verify_names(*session, review)) return exit_code;

  VerdictContext context{.problems = cluster::find_problems(review.plan, review.now)};
  if (settings.output == output::Output::text) {
    context.overview =
        settings.command == "check" && !has_target(source, review)
            ? output::overview_of_cluster(review.plan, review.now, settings.terminal()) +
                  overview_of_target(*session)
            : overview_of(*session, review, controls_from(options, {}).approve) +
                  overview_of_window(review, options.deadline, settings.terminal());
    output::print(context.overview + "\n");
  } else {
    context.json = cluster_summary_json(*session, review.now, context.problems, unfinished);
  }
  return finish(review, std::move(context));
}

}  // namespace

int check_plan(const Settings& settings, const PlanSource& source) {
  if (names_fleet(source)) return show_fleet(settings, source);
  return with_review(settings, source, {}, [&](const Review& review, VerdictContext context) {
    const auto& plan = review.plan;
    if (has_target(source, review)) {
      context.json.set("target", review.path.releases.back().version);
      context.json.set("reviewed", !find_unreviewed(versions_of(review.path)));
      context.json.set("advisories", advisory_change_json(review.advisories()));
    } else {
      context.advice =
          find_advice(checks::version_facts(plan, review.now, {}), plan.release.mirror);
    }
    return print_verdict(settings, review.findings, plan.policy.accept, context);
  });
}

int show_plan(const Settings& settings, const PlanSource& source, const RunOptions& options) {
  const auto show = [&](const Review& review, const VerdictContext& context) {
    const auto& plan = review.plan;
    if (settings.output == output::Output::text) {
      if (!settings.verbose) {
        output::print_line(fmt::format("{} (-v shows them)",
                                       base::count_of(review.preview.steps.list.size(), "step")));
      }
      return print_verdict(settings, review.findings, plan.policy.accept, context);
    }
    auto json = playbook::to_json(plan, review.preview);
    json.set("path", versions_of(review.path));
    json.set("reviewed", !find_unreviewed(versions_of(review.path)));
    json.set("advisories", advisory_change_json(review.advisories()));
    if (!options.deadline.empty()) json.set("window", window_json(review, options.deadline));
    json.set("findings", output::findings_json(review.findings, plan.policy.accept));
    output::print_line(json.dump_pretty());
    return findings::blocking(review.findings, plan.policy.accept).empty() ? run::kSuccess
                                                                           : run::kRefused;
  };
  return with_review(settings, source, options, show);
}

}  // namespace commands
