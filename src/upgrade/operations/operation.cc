// SPDX-License-Identifier: Apache-2.0
#include "upgrade/operations/operation.h"

#include "output/overview.h"
#include "playbook/operation_type.h"

#include <algorithm>

namespace upgrade {

const Operation& operation_for(const std::string& playbook) {
  static const std::vector<Operation> table = {
      rolling_change(), reload_operation(), repair_operation(), replace_operation()};
  const auto row = std::ranges::find(table, playbook, &Operation::playbook);
  return row == table.end() ? table.front() : *row;
}

const Operation& operation_for(const Review& review) {
  return operation_for(playbook::operation_of(review.preview.steps).playbook);
}

std::string name_of_cluster(const plan::Plan& plan) {
  const auto names = output::name_clusters(plan);
  return names.empty() ? "the cluster" : names;
}

}  // namespace upgrade
