// SPDX-License-Identifier: Apache-2.0

// Runs the checks in checks/check_table.h as a step. `upgrade` already runs them before the
// confirmation prompt, so it skips this step unless confirmation was slow or the run is resumed.
#include "actions/action_factories.h"
#include "actions/common/manual_commands.h"
#include "checks/check_table.h"

namespace actions {

namespace {

base::Result<void> repeat_checks(Context& context) {
  const auto& plan = context.plan;
  const auto found = checks::check_before_run(plan,
                                              context.steps ? *context.steps : playbook::Steps(),
                                              context.poller.fetch(),
                                              {context.executors, context.poller});
  return findings::refusal(found, plan.policy.accept);
}

Lines manual_preflight(const Manual& manual, const playbook::Step& step) {
  const auto* runbook = manual.runbook_of(step);
  if (runbook == nullptr || manual.plan.find(step.node)->config.empty()) return {};
  return {runbook->test_config()};
}

}  // namespace

Action preflight_action() {
  return {.name = "preflight", .apply = repeat_checks, .manual_commands = manual_preflight};
}

}  // namespace actions
