// SPDX-License-Identifier: Apache-2.0
#include "playbook/operation_type.h"

#include "playbook/reload.h"
#include "playbook/repair.h"
#include "playbook/replacement.h"

#include <algorithm>

namespace playbook {

namespace {

const std::vector<OperationType>& operation_types() {
  static const std::vector<OperationType> table = {
      {.kind = OperationKind::rolling_change,
       .name = "rolling-change",
       .noun = "change",
       .is_rolling = true},
      {.kind = OperationKind::reload,
       .name = kReload,
       .noun = "config change",
       .heading = "reload",
       .checks = CheckPhase::before_reload,
       .is_rolling = true,
       .ends_on_failure = true,
       .applies_config_edits = true,
       .is_undone_by_new_run = true},
      {.kind = OperationKind::repair,
       .name = kRepair,
       .noun = "repair",
       .heading = "repair",
       .checks = CheckPhase::before_repair,
       .restores_messages = true},
      {.kind = OperationKind::replace,
       .name = kReplace,
       .noun = "replacement",
       .heading = "replacement",
       .checks = CheckPhase::before_replacement},
      {.kind = OperationKind::recovery_restart,
       .name = "recovery-restart",
       .noun = "restart",
       .heading = "restart",
       .checks = CheckPhase::before_recovery_restart,
       .restarts_faulty_server = true},
  };
  return table;
}

}  // namespace

const OperationType& operation_of(const Steps& steps) {
  return *std::ranges::find(operation_types(), steps.operation, &OperationType::kind);
}

OperationKind operation_kind_of(const Playbook& playbook) {
  std::set<Effect> effects;
  for (const auto& phase : playbook.phases) {
    for (const auto& step : phase.steps) {
      if (step.action == "retire-server") return OperationKind::replace;
      effects.insert(step.type().effect);
    }
  }
  if (effects.contains(Effect::rebuilds_replicas) && !effects.contains(Effect::restarts_server))
    return OperationKind::repair;
  return effects.contains(Effect::reloads_config) ? OperationKind::reload
                                                  : OperationKind::rolling_change;
}

base::Result<OperationKind> parse_operation(const std::string& name) {
  const auto row = std::ranges::find(operation_types(), name, &OperationType::name);
  if (row == operation_types().end())
    return base::Error(base::ErrorCode::invalid, "unknown operation '" + name + "'");
  return row->kind;
}

CheckPhase check_phase_of(const Steps& steps) {
  const auto& operation = operation_of(steps);
  return has_effect(steps, Effect::restarts_server) && !operation.restarts_faulty_server
             ? CheckPhase::before_run
             : operation.checks;
}

std::optional<std::string> describe_progress(const Steps& steps,
                                             const std::set<std::string>& done,
                                             const std::vector<std::string>& undo) {
  switch (steps.operation) {
    case OperationKind::reload:
      return describe_stopped_reload(steps, done);
    case OperationKind::replace:
      return describe_stopped_replacement(steps, done, undo);
    default:
      return std::nullopt;
  }
}

}  // namespace playbook
