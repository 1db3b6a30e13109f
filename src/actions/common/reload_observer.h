// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "actions/action.h"

#include <set>
#include <string>
#include <vector>

namespace actions {

extern const findings::Kind kRestartRequired;

// Observes one reload of one server (I34). SIGHUP has no response, and a reload can take minutes, because
// the server authenticates every client again. Each outcome therefore needs evidence of its own:
//
//   applied       the same server reports a new config_load_time
//   rejected      its log has a new error about the reload, or its binary rejects the config
//   crashed       its process has exited
//   in progress   none of these, no matter for how long
//
// Source: nats-server server/reload.go and server/signal.go.
class ReloadObserver {
 public:
  // Records the state of the server. Call it before the files change. `log_file` is that of the config
  // which the server has loaded. The context and the node must outlive the observer.
  static base::Result<ReloadObserver> start(Context& context,
                                            const plan::Node& node,
                                            std::string log_file);

  const plan::Node& node() const { return *node_; }

  const base::ProcessId& process() const { return server_.id; }

  // Waits until the reload is applied. Errors: ErrorCode::refused if it was rejected, with the risk
  // restart-required if the server says so; ErrorCode::io if the server crashed; and
  // ErrorCode::inconclusive if it is still in progress after policy.gates.timeout.
  base::Result<void> wait_until_applied();

  // Fails if the reload has locked out clients or removed their subscriptions, unless that is accepted.
  base::Result<void> check_clients() const;

 private:
  ReloadObserver(Context& context, const plan::Node& node) : context_(&context), node_(&node) {}

  platform::Executor& executor() const { return *context_->executors.at(node_->name); }

  std::vector<std::string> read_log() const;
  std::vector<std::string> read_new_log() const;
  base::Result<void> check_for_failure() const;
  base::Error crash_error() const;
  base::Result<void> check_connections() const;
  base::Result<void> check_subscriptions() const;

  Context* context_;
  const plan::Node* node_;
  std::string log_file_;
  // Before the reload:
  platform::RunningServer server_;
  nats::Varz varz_;
  std::vector<nats::ConnInfo> clients_;
  std::multiset<std::string> log_;
};

// Waits for the node's /varz, which a busy server may be slow to serve. ErrorCode::inconclusive: it has
// not responded within policy.gates.timeout.
base::Result<nats::Varz> wait_for_varz(const Context& context, const plan::Node& node);

}  // namespace actions
