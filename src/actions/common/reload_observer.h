// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <set>
#include <string>
#include <vector>

namespace actions {

extern const findings::Kind kRestartRequired;

// Determines the outcome of a config reload on one server (invariant I34). SIGHUP has no response, and a
// reload can take minutes because the server re-authenticates every client. Each outcome therefore
// requires positive evidence:
//
//   applied       the same server process reports a new config_load_time
//   rejected      the log shows a new reload error, or the binary rejects the config
//   crashed       the process has exited
//   in progress   none of the above, however long it takes
//
// Source: nats-server server/reload.go and server/signal.go.
class ReloadObserver {
 public:
  // Records the server's state before a reload. Must be called before the config files change.
  // `log_file` is the log path in the currently loaded config. `context` and `node` must outlive
  // the observer.
  static base::Result<ReloadObserver> start(Context& context,
                                            const plan::Node& node,
                                            std::string log_file);

  const plan::Node& node() const { return *node_; }

  const base::ProcessId& process() const { return server_.id; }

  // Waits until the reload is applied. Returns ErrorCode::refused if the server rejected it (with
  // the restart-required risk if a restart is needed), ErrorCode::io if the server crashed, and
  // ErrorCode::inconclusive if the reload is still in progress after policy.gates.timeout.
  base::Result<void> wait_until_applied();

  // Fails if the reload locked out clients or removed their subscriptions, unless the operator has
  // accepted that risk.
  StepResult check_clients() const;

 private:
  ReloadObserver(Context& context, const plan::Node& node) : context_(&context), node_(&node) {}

  platform::Executor& executor() const { return *context_->executors.at(node_->name); }

  std::vector<std::string> read_log() const;
  std::vector<std::string> read_new_log() const;
  base::Result<void> check_for_failure() const;
  base::Error crash_error() const;
  StepResult check_connections() const;
  StepResult check_subscriptions() const;

  Context* context_;
  const plan::Node* node_;
  std::string log_file_;
  // The server's state before the reload.
  platform::RunningServer server_;
  nats::Varz varz_;
  std::vector<nats::ConnInfo> clients_;
  std::multiset<std::string> log_;
};

// Waits for the node's /varz, which can be slow on a busy server. Returns ErrorCode::inconclusive
// if there is no response within policy.gates.timeout.
base::Result<nats::Varz> wait_for_varz(const Context& context, const plan::Node& node);

}  // namespace actions
