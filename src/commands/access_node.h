// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "commands/session.h"
#include "run/state_lock.h"

#include <memory>
#include <optional>

namespace commands {

// Applies add-temp-node or remove-temp-node for a node that takes no clients, without a run.
base::Result<void> apply_outside_run(Session& session, const std::string& action);

// A session for a command that works with the streams of several accounts, outside of a run.
//
// It starts with the operator's credentials and the monitoring ports, which need no access to the
// hosts. If they are not enough, it adds the temporary node until it is destroyed.
class AccountSession {
 public:
  AccountSession() = default;
  ~AccountSession();
  AccountSession(const AccountSession&) = delete;
  AccountSession& operator=(const AccountSession&) = delete;

  // Returns 0, or the exit code after it has printed an error.
  int open(const Settings& settings, const PlanSource& source);

  // Gets access to every account if the cluster allows it, and says why if that fails. Returns whether
  // it has done so. It may replace the session.
  bool add_access_node();

  Session& session() { return *session_; }

 private:
  base::Result<void> start_node();
  void remove_node();

  std::unique_ptr<Session> session_;
  bool has_tried_node_ = false;
  std::optional<run::StateLock> lock_;  // held while the node is ours
  std::optional<base::Thread> keep_alive_;
};

}  // namespace commands
