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
// - `access_only`: natsctl uses the node only to log in to the cluster's accounts.
// - `with_access`: the node serves both purposes.
// - `without`: the node is not used.
// If natsctl logs in through the node, the node is removed last. If natsctl also monitors the
// cluster through it, no removal step is generated, because monitoring is needed until the run
// ends.
enum class Temp { with, with_access, access_only, without };

// The gate that follows the canary nodes. Its stable_for is the soak time.
inline constexpr const char* kCanaryGate = "canary-healthy";

// Returns the steps of an upgrade. Servers that already run the target version are listed in
// Steps::skipped.
//
// Step IDs have the form "NODE/ACTION" or "cluster/ACTION"; repeated IDs get a numeric suffix,
// starting at 2. Hooks use "NODE/before-1" and "NODE/after-1", and recovery steps use
// "recover/NODE/ACTION".
Steps compile(const plan::Plan& plan,
              const Playbook& playbook,
              const plan::ClusterView& view,
              Temp temp);

}  // namespace playbook
