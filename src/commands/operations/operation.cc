// SPDX-License-Identifier: Apache-2.0
#include "commands/operations/operation.h"

#include "output/overview.h"
#include "playbook/operation_type.h"

#include <algorithm>

namespace commands {

namespace {

const Operation& implementation_of(playbook::OperationKind kind) {
  switch (kind) {
    case playbook::OperationKind::reload:
      return reload_operation();
    case playbook::OperationKind::repair:
      return repair_operation();
    case playbook::OperationKind::replace:
      return replace_operation();
    case playbook::OperationKind::recovery_restart:
      return recovery_restart_operation();
    case playbook::OperationKind::rolling_change:
      break;
  }
  return rolling_change();
}

}  // namespace

const Operation& operation_for(const playbook::Steps& steps) {
  return implementation_of(steps.operation);
}

const Operation& operation_for(const Review& review) {
  return operation_for(review.preview.steps);
}

const Operation& operation_for(const std::string& playbook) {
  const auto kind = playbook::parse_operation(playbook);
  return kind ? implementation_of(*kind) : rolling_change();
}

std::string name_of_cluster(const plan::Plan& plan) {
  const auto names = output::name_clusters(plan);
  return names.empty() ? "the cluster" : names;
}

}  // namespace commands
