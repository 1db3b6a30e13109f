// SPDX-License-Identifier: Apache-2.0
#include "commands/upgrade.h"

#include "actions/maintenance.h"
#include "commands/edit_configs.h"
#include "commands/follow_path.h"
#include "commands/web_page.h"

namespace commands {

UpgradeResult upgrade_cluster(const Settings& settings, const UpgradeOptions& options) {
  const auto run_options = with_site(settings, options.run_options);
  if (!run_options) return {run::kUsageError};

  announce_review(settings);
  auto [session, failure] = open_session(settings, options.source);
  if (!session) return {failure};

  const PromptOptions prompt{options.yes, options.rehearse, options.must_rehearse};
  if (options.edits_configs) {
    return {with_edited_configs(*session, [&, &edited = *session] {
      const auto hop = run_first_hop(edited, prompt, *run_options);
      return hop.index() == 0 ? std::get<RunSummary>(hop).exit_code() : std::get<int>(hop);
    })};
  }

  auto hop = run_first_hop(*session, prompt, *run_options);
  if (const auto* exit_code = std::get_if<int>(&hop)) return {*exit_code};

  UpgradeResult result{.planned_version = session->plan.release.version};
  session.reset();  // stops its polling
  auto& summary = std::get<RunSummary>(hop);
  const auto changed =
      findings::with_id(run::fold(summary.events).findings, actions::kVersionChanged.id);
  if (!changed.empty()) result.installed_version = changed.front().subject;
  result.exit_code = follow_path(settings, std::move(summary), *run_options);
  return result;
}

}  // namespace commands
