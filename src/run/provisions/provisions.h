// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/provisions/demand.h"
#include "run/runner_context.h"

#include <set>
#include <string>

// A provision is something that a run lends to the cluster: the temporary node, or the extra replicas
// that keep streams online. The steps of a playbook that add and remove them declare from when to
// when the run needs them. Every other change to a provision comes from Provisions::converge(),
// whether the run pauses, resumes, aborts, rolls back, or has lost the provision (invariant I46).
namespace run {

struct Execution;

class Provisions {
 public:
  explicit Provisions(Execution& run) : run_(run) {}

  // Adds what `next` needs, and removes what the run no longer does, in journaled steps. Fails if
  // something cannot be added. A failed removal is only journaled, and the summary names it.
  actions::StepResult converge(const playbook::Step& next, const std::stop_token& stop);

  // The same when the run waits or stops. Fails only with journal errors or ErrorCode::canceled.
  base::Result<void> converge(const Occasion& occasion);

  // Returns whether the step has lost something since converge(), and so has to begin again.
  bool has_new_gap(const playbook::Step& step) const;

  // Returns the server that the run has added, or an empty string.
  std::string added_server() const;

 private:
  actions::StepResult close_gaps(const Occasion& occasion, const std::stop_token& stop);

  Execution& run_;
  std::set<std::string> open_gaps_;  // the IDs of the steps that could not close theirs
};

// Tell an action, and the gate of a step, what the cluster has on loan.
void add_provisions(actions::Context& context, const RunState& state);
void add_provisions(gates::GateRequest& request, const RunState& state);

// Returns whether the run has relied on the temporary node for access to the system account in vain.
bool has_no_planned_access(const RunnerContext& context, const RunState& state);

}  // namespace run
