// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/forecast.h"
#include "playbook/playbook.h"
#include "playbook/step.h"

namespace playbook {

// The data shown by `natsctl upgrade --dry-run`: the steps and their estimated durations.
struct Preview {
  Steps steps;
  std::string last;  // why the final server is ordered last; may be empty
  Forecast forecast;
};

Preview make_preview(const plan::Plan& plan,
                     const Playbook& playbook,
                     const plan::ClusterView& view);

}  // namespace playbook
