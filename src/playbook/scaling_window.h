// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/preview.h"
#include "playbook/step.h"

// For how long streams have additional replicas. A scaled stream rejects a request to create it with
// its own config, so the built-in playbooks scale each stream only during its server's turn.
namespace playbook {

// Returns whether the versions of the run allow scaling between two restarts.
bool can_scale_per_server(const plan::Plan& plan, const plan::ClusterView& view);

// Replaces the add-replicas and restore-replicas steps in `each-node` with one step before the first
// server and one after the last.
Playbook scale_for_whole_run(Playbook playbook);

// Returns whether the run adds replicas in the servers' turns.
bool scales_per_server(const Steps& steps);

// Returns the longest time that the forecast expects from a server's add-replicas step to the end of
// its restore-replicas step.
base::nanoseconds longest_scaling(const Preview& preview);

}  // namespace playbook
