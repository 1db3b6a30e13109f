// SPDX-License-Identifier: Apache-2.0
#include "playbook/maintenance.h"

#include <algorithm>

namespace playbook {

namespace {

void add_maintenance_steps(std::vector<StepTemplate>& steps, const MaintenanceOptions& options) {
  using Reboot = MaintenanceOptions::Reboot;
  for (auto& step : steps) {
    if (!step.type().restarts_member() || options.reboot == Reboot::never) continue;
    step.action = kRebootHost;
    if (options.reboot == Reboot::if_required) step.args[kIf] = "required";
  }
  StepTemplate commands{.action = kMaintainHost, .args = {}, .gate = {}};
  if (!options.run.empty()) commands.args[kRun] = options.run;
  if (!options.run_local.empty()) commands.args[kRunLocal] = options.run_local;
  const auto change = std::ranges::find_if(steps, [](const StepTemplate& step) {
    return step.type().effect == Effect::selects_release || step.type().restarts_member();
  });
  if (!commands.args.empty()) steps.insert(change, commands);
}

}  // namespace

bool add_maintenance(Playbook& playbook, const MaintenanceOptions& options) {
  if (options.empty()) return true;
  const auto turn = std::ranges::find_if(playbook.phases, [](const Phase& phase) {
    return std::ranges::any_of(phase.steps, [](const StepTemplate& step) {
      return step.type().restarts_member() && step.when != kWhenRestart;
    });
  });
  if (turn != playbook.phases.end()) add_maintenance_steps(turn->steps, options);
  return turn != playbook.phases.end();
}

bool maintains(const Playbook& playbook) {
  return std::ranges::any_of(playbook.phases, [](const Phase& phase) {
    return std::ranges::any_of(phase.steps, &ActionType::maintains_host, &StepTemplate::type);
  });
}

bool maintains(const Steps& steps, const std::string& node) {
  return std::ranges::any_of(steps.list, [&](const Step& step) {
    return step.node == node && step.type().maintains_host;
  });
}

}  // namespace playbook
