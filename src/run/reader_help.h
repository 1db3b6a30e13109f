// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "clients/inbox_history.h"
#include "cluster/io/poller.h"
#include "cluster/reader_watch.h"
#include "plan/plan.h"
#include "run/event.h"

#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace run {

// Help (I29): disconnects the client of a consumer that has lost its pull request. Client libraries repeat
// their request after a reconnect. It works on a thread of its own, since a step may block meanwhile.
//
// A reconnect harms a reader that works, so this needs both a lost request (cluster/reader_watch.h) and a
// client that is identified (clients/inbox_history.h). Each client is disconnected at most once for each
// stall, and once for each step. Without access to the system account, or with more than 1,024 clients on a server, it only watches.
//
// Thread-safe.
class ReaderHelp {
 public:
  // The referenced objects must outlive it. `may_act` is called on its thread.
  ReaderHelp(const plan::Plan& plan,
             cluster::Poller& poller,
             base::Clock& clock,
             std::function<bool()> may_act);

  void begin_step();

  // Polls the cluster. Returns false while a reader may still need this help, which is for a few seconds.
  bool is_settled();

  ReaderReport report() const;

 private:
  void work(const std::stop_token& stop);
  bool take_census(const cluster::Snapshot& now);
  bool is_due(const clients::StalledClient& client) const;
  void disconnect_stalled_clients(const cluster::Snapshot& now);

  const plan::Plan& plan_;
  cluster::Poller& poller_;
  base::Clock& clock_;
  const std::function<bool()> may_act_;
  cluster::ReaderWatch watch_;
  clients::InboxHistory inboxes_;  // belongs to the thread

  mutable std::mutex mutex_;
  base::Time step_began_;
  std::map<std::string, base::Time> helped_at_;  // by the inboxes of the clients
  std::vector<std::string> disconnected_;        // as in ReaderReport
  base::Thread thread_;                          // last, so that it ends first
};

}  // namespace run
