// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "upgrade/execute_run.h"

namespace upgrade {

// The temporary node as natsctl's only way to see servers without a monitoring port. It must run before
// the checks, and until the run has verified its result. So it is started and removed around the run,
// and not by it. If natsctl dies, the node ends by itself, and the next command uses or replaces it.
//
// With any other plan, this does nothing.
class Lookout {
 public:
  // The session must outlive this object.
  explicit Lookout(Session& session) : session_(session) {}

  // Removes the node if open() has started it and no run needs it, or if its run has finished.
  ~Lookout();
  Lookout(const Lookout&) = delete;
  Lookout& operator=(const Lookout&) = delete;

  // Starts the node unless it runs. Asks first, unless `is_confirmed`. Returns 0 to go on, otherwise the
  // exit code.
  int open(bool is_confirmed);

  // Notes how a run has stopped, and returns that.
  RunSummary after(RunSummary run);

 private:
  Session& session_;
  bool removes_node_ = false;
};

// Returns whether natsctl cannot see some members at present, and would with a Lookout.
bool needs_lookout(Session& session);

// Returns the names of the members without a monitoring port, and a verb: "A, B have".
std::string name_unmonitored_members(const plan::Plan& plan);

}  // namespace upgrade
