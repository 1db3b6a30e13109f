// SPDX-License-Identifier: Apache-2.0
#include "upgrade/review.h"

#include "base/contains.h"
#include "base/shell.h"
#include "base/text.h"
#include "checks/check_table.h"
#include "cluster/snapshot_summary.h"
#include "output/findings_text.h"
#include "playbook/render.h"
#include "upgrade/previous_run.h"

#include <algorithm>

#include <fmt/format.h>

namespace upgrade {

namespace {

// Time between two samples. A message that a replica lacks only in the first one is still being
// replicated; one that it lacks in both is reported.
constexpr base::nanoseconds kTimeBetweenSamples = std::chrono::milliseconds(300);

constexpr std::size_t kMaxNamedSubjects = 3;

std::vector<std::string> ids_with(findings::Severity severity, const findings::Findings& found) {
  std::vector<std::string> ids;
  for (const auto& finding : found) {
    if (finding.severity == severity && !base::contains(ids, finding.id)) ids.push_back(finding.id);
  }
  return ids;
}

// Returns the value of --accept for these risks. It names their subjects unless there are many.
std::string value_that_accepts(const findings::Findings& risks,
                               const std::vector<std::string>& ids) {
  findings::Acceptances needed;
  for (const auto& id : ids) {
    const auto with_id = findings::with_id(risks, id);
    for (const auto& risk : with_id)
      needed.add(with_id.size() > kMaxNamedSubjects ? id : findings::entry_for(risk));
  }
  return base::shell_word(base::join(needed.entries, ","));
}

// Says what has to happen before the upgrade.
std::string verdict_on(const findings::Findings& blocking, const output::Terminal& terminal) {
  if (blocking.empty()) return terminal.paint(output::Color::green, "preflight passed") + "\n";
  const auto errors = ids_with(findings::Severity::error, blocking);
  const auto risks = ids_with(findings::Severity::risk, blocking);
  std::string text = "\n";
  if (!errors.empty())
    text += fmt::format("Resolve {} before the upgrade.\n", base::count_of(errors.size(), "error"));
  if (!risks.empty()) {
    text += fmt::format("Avoid {}, or accept {} with:\n  --accept {}\n",
                        base::count_of(risks.size(), "risk"),
                        risks.size() == 1 ? "it" : "them",
                        value_that_accepts(blocking, risks));
  }
  return text + "Details: natsctl explain " + (errors.empty() ? risks : errors).front() + "\n";
}

}  // namespace

Review review_cluster(Session& session, const playbook::Playbook& playbook) {
  auto& poller = *session.poller;
  poller.poll_now();
  session.clock->wait(kTimeBetweenSamples, session.settings.graceful());
  const auto now = poller.poll_now();
  Review review{.preview = playbook::make_preview(
                    session.plan, playbook, cluster::observe(session.plan, now)),
                .findings = {},
                .previous_run = find_previous_run(session.settings.store(), session.plan)};
  std::optional<checks::PreviousRun> previous;
  if (review.previous_run) previous = describe_for_checks(*review.previous_run, session.plan);
  review.findings = checks::check_before_run(session.plan,
                                             review.preview.steps,
                                             now,
                                             {session.executors, poller, std::move(previous)},
                                             download_options());
  return review;
}

int print_verdict(const Settings& settings,
                  const findings::Findings& found,
                  const findings::Acceptances& accepted) {
  const auto blocking = findings::blocking(found, accepted);
  const auto reason = blocking.empty() ? run::Reason::succeeded : run::Reason::findings;
  const int exit_code = exit_code_of(reason);
  if (settings.output == output::Output::text) {
    const auto terminal = settings.terminal();
    output::print(output::findings_text(found, accepted, terminal) +
                  verdict_on(blocking, terminal));
  } else {
    const auto json = base::Json::object({{"reason", id_of(reason)},
                                          {"exit_code", exit_code},
                                          {"findings", output::findings_json(found, accepted)}});
    output::print_line(settings.output == output::Output::json ? json.dump_pretty() : json.dump());
  }
  return exit_code;
}

int check_plan(const Settings& settings, const PlanFiles& files) {
  const auto session = Session::open(settings, files.plan);
  const auto playbook = session ? load_playbook(session->plan, files.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  const auto review = review_cluster(*session, *playbook);
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  return print_verdict(settings, review.findings, session->plan.policy.accept);
}

int show_plan(const Settings& settings, const PlanFiles& files) {
  const auto session = Session::open(settings, files.plan);
  const auto playbook = session ? load_playbook(session->plan, files.playbook) : std::nullopt;
  if (!playbook) return run::kUsageError;
  const auto review = review_cluster(*session, *playbook);
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  const auto& plan = session->plan;
  if (settings.output == output::Output::text) {
    output::print(playbook::to_text(plan, review.preview) + "\n");
    print_verdict(settings, review.findings, plan.policy.accept);
  } else {
    auto json = playbook::to_json(plan, review.preview);
    json.set("findings", output::findings_json(review.findings, plan.policy.accept));
    output::print_line(json.dump_pretty());
  }
  return run::kSuccess;
}

}  // namespace upgrade
