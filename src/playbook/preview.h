// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/forecast.h"
#include "playbook/playbook.h"
#include "playbook/step.h"

#include <optional>

namespace playbook {

// The output of `natsctl upgrade --dry-run`: the steps, their forecast and, if the use of a temporary node is
// optional, the forecast of the alternative. Pure.
struct Preview {
  Steps steps;
  std::string last;  // why the last member is last; empty: no specific reason
  Forecast chosen;
  std::optional<Forecast> with_temp;
  std::optional<Forecast> without_temp;
};

Preview make_preview(const plan::Plan& plan,
                     const Playbook& playbook,
                     const plan::ClusterView& view);

}  // namespace playbook
