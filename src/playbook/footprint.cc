// SPDX-License-Identifier: Apache-2.0
#include "playbook/footprint.h"

#include "playbook/maintenance.h"
#include "playbook/reload.h"

namespace playbook {

Footprint footprint_of(const Steps& steps, const std::set<std::string>& begun) {
  using enum Effect;
  Footprint trace;
  for (const auto& step : steps.list) {
    if (!begun.contains(step.id)) continue;
    const auto& type = step.type();
    if (step.changes_member()) trace.changed.insert(step.node);
    if (step.action == kReloadConfig) trace.changed.insert_range(nodes_of_step(step));
    if (step.restarts_member()) trace.restarted.insert(step.node);
    if (step.action == kMaintainHost && trace.maintained.empty()) trace.maintained = step.node;
    trace.has_applied_change |= step.applies_change();
    trace.has_changed_all |=
        step.stage == Stage::cluster && (step.runs_command() || step.reloads_config());
    trace.has_lasting_effect |=
        type.changes() && !type.changes_only_files() && !step.is_provision();
    trace.has_staged_files |= type.effect == stages_release;
    trace.has_moved_clients |=
        (type.needs_leases() && !type.changes()) || type.effect == drains_server;
    trace.has_moved_leaders |= !type.needs_leases() && type.effect != backs_up_streams;
  }
  return trace;
}

}  // namespace playbook
