// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/step.h"

// Compiles a plan, a playbook and a cluster view into the step list that all other modules use.
// Pure and deterministic.
namespace playbook {

// Whether to use the temporary node; ignored if the plan or the playbook has none. make_preview()
// decides this. `access_only`: it takes no clients, and gives natsctl access to the servers.
// `with_access`: it does both. In these two cases it is removed last. If the members are watched through
// it, no step removes it: the run must see them until its very end.
enum class Temp { with, with_access, access_only, without };

// Returns the steps of an upgrade. Members that already run the release are skipped, with a reason.
//
// Step IDs are "NODE/ACTION" or "cluster/ACTION", with a number from 2 appended to duplicates;
// hooks are "NODE/before-1" and "NODE/after-1", recovery steps "recover/NODE/ACTION".
Steps compile(const plan::Plan& plan,
              const Playbook& playbook,
              const plan::ClusterView& view,
              Temp temp);

}  // namespace playbook
