// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/review.h"

#include <optional>
#include <string>
#include <vector>

namespace upgrade {

// What differs between a rolling change, a reload, a repair and a replacement. upgrade/upgrade.cc takes the
// same steps for each: discover, plan, check, confirm, run. The methods are in the order of their use, and
// their errors are mistakes of the operator. Each implementation is one file of this directory, and has no
// state. What lower layers need to know is data: playbook::OperationType.
class Operation {
 public:
  // What it does with an unfinished run of another playbook, once that has changed a member or failed.
  enum class OtherRun {
    takes_over,     // and completes or undoes its work
    leaves_paused,  // so that it can be resumed afterwards
    refuses,
  };

  virtual ~Operation() = default;

  virtual OtherRun other_run() const = 0;

  // Returns the servers that the operator wants to remove, and that therefore may be down.
  virtual std::vector<std::string> departing(const PlanSource&) const { return {}; }

  // These apply the options of the command. A resumed run prepares only its session.
  virtual base::Result<void> prepare_plan(plan::Plan&, const PlanSource&) const { return {}; }

  virtual void prepare_session(Session&) const {}

  virtual base::Result<void> prepare_playbook(playbook::Playbook&, const Session&) const = 0;

  // Brings back servers whose absence the checks would refuse. Returns 0 to go on, or an exit code.
  virtual int heal(Session&, const playbook::Playbook&, bool /*yes*/) const {
    return run::kSuccess;
  }

  // Lets the cluster recover from the last step of an unfinished run. Returns like heal().
  virtual int settle(Session&, const run::RunRecord&, bool /*yes*/, const RunOptions&) const {
    return run::kSuccess;
  }

  // Adds to the view what decides about the steps, and to the review what the screen needs.
  virtual void examine(const Session&, Review&, plan::ClusterView&) const {}

  // Fails if the options name something that the cluster does not have.
  virtual base::Result<void> verify_names(const Session&, const Review&) const { return {}; }

  // Returns the only line to print if there is nothing to do.
  virtual std::optional<std::string> describe_idle(const Review&) const { return std::nullopt; }

  virtual std::string screen(const Session&, const Review&) const = 0;  // precedes the findings
  virtual std::string question(const Review&) const = 0;                // "Upgrade prod to 2.14.7"
  virtual std::string result(const Review&) const = 0;                  // "prod runs 2.14.7"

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

// Before there are steps: by the name of the playbook, which the command selects.
const Operation& operation_for(const std::string& playbook);

// Returns "prod" or "hub, leaf", since many findings push the first line off the screen.
std::string name_of_cluster(const plan::Plan& plan);

}  // namespace upgrade
