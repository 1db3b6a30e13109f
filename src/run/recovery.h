// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/execution.h"

#include <string>
#include <vector>

namespace run {

// Returns one node to its previous release. No server stays stopped: after a failed recovery it is
// started with the installed release, because any release is better than none.
class Recovery {
 public:
  explicit Recovery(Execution& run) : run_(run) {}

  // Executes the steps that undo the node's changes (rollback_steps()), or `steps`, as far as they
  // are still necessary. The outcome is that of the first step that does not succeed. `cause` is recorded.
  base::Result<StepOutcome> recover(const std::string& node, const std::string& cause);
  base::Result<StepOutcome> recover(const std::string& node,
                                    const std::vector<playbook::Step>& steps,
                                    const std::string& cause);

  // Returns whether the node already runs its previous release, in a process started after the
  // change: by natsctl before it was killed, or by a supervisor. Such a server is not stopped
  // again.
  bool is_recovered(const std::string& node) const;

  // Returns why the node cannot return to its previous release; empty: it can.
  std::string blocker(const std::string& node) const;

  // Returns whether this run has stopped the server of the node in progress, and it is not running.
  bool has_stopped(const std::string& node) const;

  // Recovers the node in progress if this run has stopped its server. Called when the run ends for
  // a reason unrelated to that node.
  base::Result<void> restart_stopped_server(const std::string& cause);

  // Acquires the leases of all nodes. If that fails, a stopped server is still started (I7).
  base::Result<void> take_leases();

 private:
  bool runs_original_process(const std::string& node) const;
  std::vector<playbook::Step> necessary_steps(const std::string& node,
                                              std::vector<playbook::Step> steps) const;
  std::string start_installed_release(const std::string& node,
                                      const std::vector<playbook::Step>& steps);

  Execution& run_;
};

}  // namespace run
