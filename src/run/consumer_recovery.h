// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "clients/inbox_history.h"
#include "run/runner_context.h"

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace run {

// Clears consumer stalls on a best-effort basis (invariant I29) by disconnecting clients whose pull request
// was lost. Client libraries resend the request when they reconnect. Runs on its own thread,
// because steps may block.
//
// A reconnect would disrupt a healthy consumer, so a client is disconnected only if its request is
// known to be lost and the client has been identified (clients/inbox_history.h). Each client is
// disconnected at most once per stall and once per step. Without system account access, or with
// more than 1,024 clients on a server, stalls are only observed.
//
// Thread-safe.
class ConsumerRecovery {
 public:
  // Starts watching for stalled consumers. Clients are disconnected only while `may_act` returns
  // true. That callback runs on the background thread. `context` must outlive this object.
  ConsumerRecovery(const RunnerContext& context, std::function<bool()> may_act);

  void begin_step();

  // Polls the cluster and returns whether the consumers have settled. Returns false for a few
  // seconds after a disruption, while it is too early to tell whether a consumer has stalled.
  bool is_settled();

  ConsumerReport report() const;

 private:
  void work(const std::stop_token& stop);
  bool record_clients(const cluster::Snapshot& now);
  bool is_due(const clients::StalledClient& client) const;
  void disconnect_stalled_clients(const cluster::Snapshot& now);

  const plan::Plan& plan_;
  cluster::Poller& poller_;
  cluster::FlowTracker& flows_;
  base::Clock& clock_;
  actions::Disruptions& disruptions_;
  const std::function<bool()> may_act_;
  clients::InboxHistory inboxes_;  // used only by the background thread

  mutable std::mutex mutex_;
  base::Time step_began_;
  std::map<std::string, base::Time> disconnected_at_;  // last disconnect, by client inbox
  std::vector<std::string> disconnected_;              // clients disconnected to clear a stall
  base::Thread thread_;                                // declared last, so it stops first
};

}  // namespace run
