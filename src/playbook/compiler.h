// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "plan/cluster_view.h"
#include "plan/plan.h"
#include "playbook/playbook.h"
#include "playbook/step.h"

// Compiles a plan, a playbook and a cluster view into the step list that all other modules use.
// Deterministic; no I/O.
namespace playbook {

// The role of the temporary node, as chosen by make_preview(). Ignored if the plan or playbook has
// no temporary node.
// - `with`: the node serves clients.
// - `access_only`: the node only gives natsctl access to the servers.
// - `with_access`: both.
// A node that provides access is removed last. If natsctl monitors the cluster through that node,
// no removal step is generated, because monitoring is needed until the run ends.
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
