// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/execute_run.h"
#include "commands/review.h"

#include <optional>
#include <string>
#include <vector>

namespace commands {

// Interface for the behavior that is specific to one kind of operation: a rolling upgrade or
// restart, a config reload, a repair, a server replacement, or a recovery restart. commands/upgrade.cc drives
// every operation through the same phases: discover, plan, check, confirm, run. Methods are listed in
// call order, and any error they return is reported as a usage error.
//
// Each implementation is stateless and has its own file in this directory. Lower layers use the
// plain data in playbook::OperationType instead.
class Operation {
 public:
  // How an operation handles an unfinished run of a different kind (one that used another
  // playbook). Applies only if the unfinished run has failed or has already changed a server.
  enum class OtherRun {
    takes_over,     // completes or undoes the other run's work
    leaves_paused,  // the other run can be resumed afterwards
    refuses,
  };

  virtual ~Operation() = default;

  virtual OtherRun other_run() const = 0;

  // Returns the servers that the operator wants to remove, and that therefore may be down.
  virtual std::vector<std::string> departing(const PlanSource&) const { return {}; }

  // These methods apply the operation's command-line options to the plan, the session and the
  // playbook. When a run is resumed, only prepare_session() is called.
  virtual base::Result<void> prepare_plan(plan::Plan&, const PlanSource&) const { return {}; }

  virtual void prepare_session(Session&) const {}

  virtual base::Result<void> prepare_playbook(playbook::Playbook&, const Session&) const = 0;

  // Waits for the cluster to recover from the last step of an unfinished run, and may start a
  // server that the run left stopped. Returns 0 on success, or the exit code to fail with.
  virtual int settle(Session&, const run::RunRecord&, bool /*yes*/, const RunOptions&) const {
    return run::kSuccess;
  }

  // Waits for a change that is certain to come, and that decides what the operation has to do.
  virtual void wait_before_review(const Session&) const {}

  // Collects additional cluster state that this operation needs. Adds the data needed for planning
  // to the ClusterView, and the data shown at the confirmation prompt to the Review.
  virtual void examine(const Session&, Review&, plan::ClusterView&) const {}

  // Checks that everything named in the command-line options exists in the cluster.
  virtual base::Result<void> verify_names(const Session&, const Review&) const { return {}; }

  // Returns the message to print if there is nothing to do, or nullopt otherwise.
  virtual std::optional<std::string> describe_idle(const Session&, const Review&) const {
    return std::nullopt;
  }

  virtual std::string overview(const Session&, const Review&) const = 0;  // plan overview
  virtual std::string question(const Review&) const = 0;  // prompt: "Upgrade prod to 2.14.7"
  virtual std::string result(const Review&) const = 0;    // on success: "prod runs 2.14.7"

  // Returns the options for a new run that reverts the given run. Fails if the operation does not
  // support this kind of rollback (see OperationType::is_undone_by_new_run).
  virtual base::Result<PlanSource> undo(const run::RunState&) const {
    return base::Error(base::ErrorCode::invalid,
                       "this operation cannot be rolled back by starting a new run");
  }
};

const Operation& rolling_change();
const Operation& reload_operation();
const Operation& repair_operation();
const Operation& replace_operation();
const Operation& recovery_restart_operation();

const Operation& operation_for(const playbook::Steps& steps);
const Operation& operation_for(const Review& review);

// Looks up the operation by playbook name, for use before the steps are compiled.
const Operation& operation_for(const std::string& playbook);

// Returns the names of the plan's clusters for use in messages, such as "prod" or "hub, leaf".
std::string name_of_cluster(const plan::Plan& plan);

}  // namespace commands
