// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/analysis.h"
#include "cluster/io/stream_access.h"

#include <mutex>

namespace canary {

// Collects data for the canary analysis during a run. Never changes the cluster, and starts no
// threads. Not thread-safe.
class Observer {
 public:
  // Creates an observer that gets monitoring data from `poller` and uses `flows` to detect stalled
  // streams and consumers. The arguments must outlive the observer.
  Observer(const plan::Plan& plan, const cluster::Poller& poller, const cluster::FlowWatch& flows)
      : plan_(plan), poller_(poller), flows_(flows) {}

  // Subscribes to the JetStream API advisories of each account that has streams. Idempotent. If
  // there is no temporary node to connect to, uses any server except `busy_node`, because an open
  // connection would prolong that server's lame duck mode.
  void subscribe(const std::string& busy_node);
  void unsubscribe();

  // Returns the accounts that natsctl cannot access.
  const std::set<std::string>& unobserved_accounts() const { return unobserved_; }

  // Feeds the analysis with the latest monitoring data, API advisories, and stalled streams and
  // consumers. See Analysis::observe() for the arguments.
  void update(const cluster::Baseline& before, const std::string& release);

  Analysis analysis;
  base::nanoseconds time_waited{};  // total time this run has waited for canary traffic

 private:
  struct Inbox {
    std::mutex mutex;
    std::vector<ApiCall> calls;
  };

  base::Result<void> subscribe_to_account(const cluster::RaftGroupView& stream,
                                          const cluster::Snapshot& servers);

  const plan::Plan& plan_;
  const cluster::Poller& poller_;
  const cluster::FlowWatch& flows_;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();  // filled by connection threads
  std::optional<std::string> route_;  // the ID of the temporary node, or else the busy node
  std::map<std::string, base::Result<cluster::JetStreamApi>> apis_;  // by domain
  std::set<std::string> unobserved_;
};

}  // namespace canary
