// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/analysis.h"
#include "cluster/io/stream_access.h"

#include <mutex>

namespace canary {

// Collects the input of the analysis during a run. It only reads, and has no thread of its own. Not thread-safe.
class Observer {
 public:
  // The arguments must outlive it.
  Observer(const plan::Plan& plan, const cluster::Poller& poller, const cluster::FlowWatch& flows)
      : plan_(plan), poller_(poller), flows_(flows) {}

  // Subscribes to the API advisories of each account with streams, unless it already does. Without a temporary node
  // it connects to a member other than `busy_node`, whose lame duck mode it would prolong.
  void subscribe(const std::string& busy_node);
  void unsubscribe();

  // The accounts to which natsctl has no access.
  const std::set<std::string>& unobserved_accounts() const { return unobserved_; }

  // Passes the latest samples, advisories and stalls to the analysis. See Analysis::observe() for the arguments.
  void update(const cluster::Baseline& before, const std::string& release);

  Analysis analysis;
  base::nanoseconds time_waited{};  // by the steps of this run, for requests that had not failed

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
  const std::shared_ptr<Inbox> inbox_ =
      std::make_shared<Inbox>();      // filled by the threads of the connections
  std::optional<std::string> route_;  // the ID of the temporary node, or else the busy node
  std::map<std::string, base::Result<cluster::JetStreamApi>> apis_;  // by domain
  std::set<std::string> unobserved_;
};

}  // namespace canary
