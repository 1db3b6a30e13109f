// SPDX-License-Identifier: Apache-2.0
#include "upgrade/runbook.h"

#include "actions/action_table.h"
#include "gates/conditions.h"
#include "platform/runbook.h"
#include "playbook/runbook.h"

namespace upgrade {

int show_runbook(const Settings& settings, const PlanSource& source) {
  const auto [session, failure] = open_session(settings, source, Needs::monitoring);
  if (!session) return failure;
  const auto playbook = load_playbook(session->plan);
  if (!playbook) return run::kUsageError;
  const auto manual_commands = [](const plan::Plan& plan, const playbook::Step& step) {
    const auto* action = actions::find_action(step.action);
    return action != nullptr ? action->manual_commands(plan, step) : std::vector<std::string>();
  };
  const auto preview = playbook::make_preview(session->plan, *playbook, session->view());
  if (!session->complete_releases()) return run::kRefused;
  auto plan = session->plan;
  for (auto& node : plan.nodes)
    platform::add_launcher(node, *session->executors.at(node.name));
  if (const int exit_code = output::fail_if_interrupted(settings.output)) return exit_code;
  output::print(
      playbook::to_runbook(plan, *playbook, preview, gates::condition_words(), manual_commands));
  return run::kSuccess;
}

}  // namespace upgrade
