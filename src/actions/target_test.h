// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <memory>
#include <set>
#include <string>

namespace actions {

// Tests the target of an upgrade (parity/test_target.h) while the run prepares the cluster. The test
// begins once the release is staged, and must have passed before the first member's turn. It is not a
// step, so that it overlaps with the steps in between, and applies to every playbook. Not thread-safe.
class TargetTest {
 public:
  TargetTest();
  ~TargetTest();  // cancels a test that is still running

  // Call this before each step, until the run has changed a member. Waits for the result if the step
  // belongs to a member's turn, and fails if that has a risk that the operator has not accepted.
  // `done` has the IDs of the finished steps. A resumed run does not repeat a test that has passed.
  base::Result<void> guard(Context& context, const std::set<std::string>& done);

 private:
  struct Progress;

  void start(const Context& context, const playbook::Step& staging);

  bool has_begun_ = false;
  std::unique_ptr<Progress> progress_;  // null if there is nothing to test
};

// Returns whether `version` is the plan's target, and newer than what some member runs.
bool is_untried_target(const plan::Plan& plan,
                       const cluster::Snapshot& now,
                       const std::string& version);

// Returns the risk for a temporary node that ran `version`. `what` is a predicate, such as "exited".
findings::Finding temp_node_crash(const std::string& version, const std::string& what);

}  // namespace actions
