// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/analysis.h"
#include "cluster/flow_tracker.h"
#include "cluster/io/stream_access.h"

#include <mutex>

namespace canary {

// Collects data for the canary analysis and for the poller's RemovalLog during a run. Never changes
// the cluster. Not thread-safe.
class Observer {
 public:
  // The arguments must outlive the observer.
  Observer(const plan::Plan& plan, const cluster::Poller& poller, cluster::FlowTracker& flows)
      : plan_(plan), poller_(poller), flows_(flows) {}

  // Subscribes to the JetStream API advisories of each account that has streams. Idempotent. If
  // there is no temporary node to connect to, uses any server except `busy_node`, because an open
  // connection would prolong that server's lame duck mode.
  void subscribe(const std::string& busy_node);
  void unsubscribe();

  // Returns the accounts that natsctl cannot access.
  const std::set<std::string>& unobserved_accounts() const { return unobserved_; }

  // Feeds the analysis with the latest monitoring data and API advisories. See Analysis::observe()
  // for the arguments.
  void update(const cluster::Baseline& before, const std::string& release);

  // The part of update() that needs no baseline.
  void update_work();

  // Forgets the API calls so far, which predate the analysis.
  void discard_calls();

  // Counts the requests since the last call that were rejected because of a different config, for
  // the streams that natsctl has scaled since then. `scaled` has the current ones, as "ACCOUNT/STREAM".
  void count_rejections(std::set<std::string> scaled);

  // Returns a line about those requests for the summary of a run; empty if there were none.
  std::string describe_rejections() const;

  static constexpr base::nanoseconds kCountInterval = std::chrono::seconds(1);

  // Asks the leaders of a few quiet streams how many publishes have arrived, at most once per interval
  // for each stream. Call it after update().
  void count_arrivals();

  // Asks the canaries for the message counts of the leaf nodes that have not passed yet.
  void count_leaf_messages();

  // Returns the lines for the summary of a run. Omits errors of the subjects of `risks`, which the run reports itself, and
  // omits the coverage unless the run `is_complete`.
  std::vector<std::string> summarize(const std::vector<std::string>& risks, bool is_complete) const;

  Analysis analysis;
  std::map<std::string, base::WallTime> investigated;  // by subject: its last error at that time
  base::Time listed = base::Time::min();               // when all connections were last listed
  base::Time next_listing = base::Time::min();
  base::nanoseconds time_waited{};  // total time this run has waited for canary traffic

 private:
  struct Inbox {
    std::mutex mutex;
    std::vector<ApiCall> calls;
    std::vector<ApiCall> conflicts;
  };

  base::Result<void> subscribe_to_account(const cluster::RaftGroupView& stream);

  const plan::Plan& plan_;
  const cluster::Poller& poller_;
  cluster::FlowTracker& flows_;
  const std::shared_ptr<Inbox> inbox_ = std::make_shared<Inbox>();  // filled by connection threads
  std::optional<std::string> route_;  // the ID of the temporary node, or else the busy node
  std::map<std::string, base::Result<cluster::JetStreamApi>> apis_;  // by domain
  std::set<std::string> unobserved_;
  std::set<std::string> scaled_;
  std::map<RequestKind, std::size_t> rejections_;
  std::map<std::pair<std::string, std::string>, base::Time> next_count_;  // by stream and leader
};

}  // namespace canary
