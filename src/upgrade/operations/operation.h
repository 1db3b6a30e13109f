// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"
#include "upgrade/review.h"

#include <optional>
#include <string>
#include <vector>

// The table of operations. upgrade/upgrade.cc goes the same way for each: it finds the cluster, reviews
// it, asks, and runs the steps. All that differs is a column here, or of playbook::OperationType. Each row
// is a file of this directory.
namespace upgrade {

struct Operation {
  // What it does with an unfinished run of another playbook, once that has changed a member or failed.
  enum class OtherRun {
    takes_over,     // and completes or undoes its work
    leaves_paused,  // so that it can be resumed afterwards
    refuses,
  };

  std::string playbook;  // as in its OperationType
  OtherRun other_run = OtherRun::takes_over;

  // The following columns are in the order of their use. These may be null.

  // Returns the servers that the operator wants to get rid of, and that therefore may be down.
  std::vector<std::string> (*departing)(const PlanSource&) = nullptr;
  // Applies the options to the plan. Errors are mistakes of the operator, here and below.
  base::Result<void> (*prepare_plan)(plan::Plan&, const PlanSource&) = nullptr;
  // Also for a resumed run.
  void (*prepare_session)(Session&) = nullptr;
  base::Result<void> (*prepare_playbook)(playbook::Playbook&, const Session&) = nullptr;
  // Brings back servers whose absence the checks would refuse. Returns like `settle`.
  int (*heal)(Session&, const playbook::Playbook&, bool yes) = nullptr;
  // Lets the cluster recover from the last step of an unfinished run, before the checks see it. Returns 0
  // to go on, otherwise the exit code.
  int (*settle)(Session&, const run::RunRecord&, bool yes, const RunOptions&) = nullptr;
  // Adds to the view what decides about the steps, and to the review what the screen needs.
  void (*examine)(const Session&, Review&, plan::ClusterView&) = nullptr;
  // Fails if the options name something that the cluster does not have.
  base::Result<void> (*verify_names)(const Session&, const Review&) = nullptr;
  // Returns the only line to print if there is nothing to do; otherwise nothing.
  std::optional<std::string> (*describe_idle)(const Review&) = nullptr;
  // Returns the options of a run that undoes an earlier one. Null: a run is rolled back by its own steps.
  base::Result<PlanSource> (*undo)(const run::RunState&) = nullptr;

  // These are required.

  std::string (*screen)(const Session&, const Review&) = nullptr;  // what precedes the findings
  std::string (*question)(const Review&) = nullptr;                // "Upgrade prod to 2.14.7"
  std::string (*result)(const Review&) = nullptr;                  // "prod runs 2.14.7"
};

// Returns the operation of a playbook's name or path.
const Operation& operation_for(const std::string& playbook);

// Returns the operation of the reviewed steps, which may come from a copy of its playbook.
const Operation& operation_for(const Review& review);

Operation rolling_change();
Operation reload_operation();
Operation repair_operation();
Operation replace_operation();

// Returns "prod" or "hub, leaf", since many findings push the first line off the screen.
std::string name_of_cluster(const plan::Plan& plan);

}  // namespace upgrade
