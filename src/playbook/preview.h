// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/forecast.h"
#include "playbook/playbook.h"
#include "playbook/step.h"

#include <optional>

namespace playbook {

// The data shown by `natsctl upgrade --dry-run`: the steps, their estimated durations and their
// impact on clients. If the temporary node is optional, estimates are given both with and without
// it.
struct Preview {
  Steps steps;
  std::string last;  // why the final server is ordered last; may be empty
  Forecast chosen;
  std::optional<Forecast> with_temp;
  std::optional<Forecast> without_temp;
};

Preview make_preview(const plan::Plan& plan,
                     const Playbook& playbook,
                     const plan::ClusterView& view);

}  // namespace playbook
