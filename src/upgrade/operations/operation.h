// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/review.h"

#include <optional>
#include <string>
#include <vector>

namespace upgrade {

// The behavior that differs between a rolling change, a reload, a repair and a replacement.
// upgrade/upgrade.cc drives each through the same phases: discover, plan, check, confirm, run.
// Methods are listed in call order, and their errors are usage errors. Each implementation is
// stateless and has its own file in this directory. Lower layers use the plain data in
// playbook::OperationType instead.
class Operation {
 public:
  // How the operation treats an unfinished run of a different playbook that has already changed a
  // member or failed.
  enum class OtherRun {
    takes_over,     // completes or undoes the other run's work
    leaves_paused,  // the other run can be resumed afterwards
    refuses,
  };

  virtual ~Operation() = default;

  virtual OtherRun other_run() const = 0;

  // Returns the servers that the operator wants to remove, and that therefore may be down.
  virtual std::vector<std::string> departing(const PlanSource&) const { return {}; }

  // These methods apply the command-line options. A resumed run calls only prepare_session().
  virtual base::Result<void> prepare_plan(plan::Plan&, const PlanSource&) const { return {}; }

  virtual void prepare_session(Session&) const {}

  virtual base::Result<void> prepare_playbook(playbook::Playbook&, const Session&) const = 0;

  // Restores broken servers that would fail the preflight checks. Returns 0 to continue, or an exit
  // code.
  virtual int heal(Session&, const playbook::Playbook&, bool /*yes*/) const {
    return run::kSuccess;
  }

  // Lets the cluster recover from the last step of an unfinished run. Returns 0 to continue, or an
  // exit code.
  virtual int settle(Session&, const run::RunRecord&, bool /*yes*/, const RunOptions&) const {
    return run::kSuccess;
  }

  // Gathers operation-specific facts. Adds those that determine the steps to the view, and those
  // shown at the confirmation prompt to the review.
  virtual void examine(const Session&, Review&, plan::ClusterView&) const {}

  // Fails if the options refer to something that does not exist in the cluster.
  virtual base::Result<void> verify_names(const Session&, const Review&) const { return {}; }

  // Returns the message to print if there is nothing to do, or nullopt otherwise.
  virtual std::optional<std::string> describe_idle(const Review&) const { return std::nullopt; }

  virtual std::string overview(const Session&, const Review&) const = 0;  // plan overview
  virtual std::string question(const Review&) const = 0;  // "Upgrade prod to 2.14.7"
  virtual std::string result(const Review&) const = 0;    // "prod runs 2.14.7"

  // Returns the options of a run that undoes an earlier one; see OperationType::is_undone_by_new_run.
  virtual base::Result<PlanSource> undo(const run::RunState&) const {
    return base::Error(base::ErrorCode::invalid, "a new run cannot undo this run");
  }
};

const Operation& rolling_change();
const Operation& reload_operation();
const Operation& repair_operation();
const Operation& replace_operation();

const Operation& operation_for(const playbook::Steps& steps);
const Operation& operation_for(const Review& review);

// Looks up the operation by playbook name, for use before the steps are compiled.
const Operation& operation_for(const std::string& playbook);

// Returns the cluster names for prompts and results: "prod" or "hub, leaf". The prompt repeats them
// because findings may scroll the overview out of view.
std::string name_of_cluster(const plan::Plan& plan);

}  // namespace upgrade
