// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/api_call.h"
#include "canary/comparison.h"
#include "canary/work_analysis.h"
#include "clients/applications.h"
#include "cluster/raft_groups.h"
#include "findings/finding.h"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Canary analysis (invariant I33) compares how applications behave on the servers that a run has
// already updated (the canaries) and on the old servers. It needs no version-specific knowledge.
//
// Silent failures are the subject of work_analysis.h. Three things count as explicit failures:
// - an error response from the JetStream API (api_call.h);
// - publishes that reach a stream leader while it stores none of them;
// - a rejected login (locked_out.h).
//
// Applications also break for unrelated reasons, such as a deployment (invariant I23). A failure
// only opens a suspicion, which actions/analyze_canary.cc settles by moving leaders between old
// servers and canaries (comparison.h). A rejected client tries another server by itself.
namespace canary {

extern const findings::Kind kRegression;  // subject: a stream
// Subject: an application. Clients can forge the evidence, so it never causes a rollback.
extern const findings::Kind kRequestsRejected;
extern const findings::Kind kAuthRejected;  // subject: the node that rejects the clients
extern const findings::Kind kInconclusive;  // subject: any of these

// Returns whether a value passed to --accept names kRegression or kAuthRejected.
bool is_regression(const std::string& risk);

// Returns whether the finding says that the requests of an application or publishes to a stream fail.
bool is_traffic_failure(const findings::Finding& finding);

// A failure on a canary that has neither cleared nor occurred on an old server.
struct Suspicion {
  findings::Finding finding;  // as it is reported if the failure is a regression
  Comparison::State state = Comparison::State::failing;
  Verdict verdict = Verdict::inconclusive;  // if no more evidence arrives
  base::WallTime last_error{};              // by the servers' clocks; the epoch for logins
  std::string stream = {};                  // "ACCOUNT/STREAM", if its leaders handle the traffic
  bool involves_meta_leader = false;
  bool involves_consumers = false;
};

// How long after its arrival a publish counts as not stored.
inline constexpr base::milliseconds kMaxStoreDelay{500};

// The number of publishes that have reached a stream leader, stored or not.
struct Arrivals {
  std::string counter;  // identifies the subscriptions; counts of different ones are not comparable
  std::int64_t count = 0;
  base::Time taken{};
};

// Returns the name under which similar leaf nodes are grouped, e.g. "leaf node APP/edge-*". Leaf
// nodes of one kind probably share a config.
std::string kind_of(const nats::LeafInfo& leaf);

// Accumulates the observations of a run. No I/O. Not thread-safe.
class Analysis {
 public:
  // Updates the analysis from a new snapshot. Servers that run version `release` count as canaries.
  // Pass an empty `release` if the run does not change the version; any server that has restarted
  // or reloaded since `before` then counts as a canary.
  void observe(const cluster::Snapshot& now,
               const cluster::Baseline& before,
               const std::string& release);

  // These add data that was requested after the last observe(). `key` is a stream's group key.
  void add_connections(const clients::Connections& all, base::Time time);
  void add_arrivals(const std::string& key, Arrivals arrivals);
  // `count`: in both directions, over its connection to the canary `node`.
  void add_leaf_messages(const std::string& node, const nats::LeafInfo& leaf, std::int64_t count);

  bool has_passed(const nats::LeafInfo& leaf) const {
    return working_leafs_.contains(kind_of(leaf));
  }

  // Queues a JetStream API call. It counts once observe() has newer data from the server that
  // responded, which shows whether that server had already been updated.
  void add_call(ApiCall call);

  // Records that an application or stream worked before the run was resumed.
  void assume_worked(const std::string& subject) { worked_before_.insert(subject); }

  bool is_canary(const std::string& node) const { return changed_at_.contains(node); }

  bool has_canary() const { return !changed_at_.empty(); }

  std::set<std::string> servers_on(Side side) const;

  std::vector<Suspicion> suspicions() const;

  WorkAnalysis& work() { return work_; }

  // Returns whether frequent traffic is about to reach a canary for the first time.
  bool expects_traffic() const;

  // Returns whether publishes to a canary are neither stored nor known to be rejected.
  bool has_publishes_in_flight() const;

  // Returns the active streams that have stopped growing, for which add_arrivals() can tell
  // rejections from silence. The most urgent come first. Valid until the next observe().
  std::vector<const cluster::RaftGroupView*> quiet_streams() const;

  // Returns the keys of the active streams that no canary has led yet. Streams that receive API
  // requests come first.
  std::vector<std::string> untested_streams() const;

  // Returns the connected applications and kinds of leaf nodes that have not reached a canary yet.
  const std::set<std::string>& untested_clients() const { return untested_clients_; }

  // Returns the name under which untested_clients() lists the client's application or fleet.
  std::string application_name(const nats::ConnInfo& client) const;

  // Returns one line that says what has passed and what is not covered, including `unobserved`.
  std::string describe_coverage(std::vector<std::string> unobserved = {}) const;

  // Returns the errors that appeared during the run and have not cleared, whatever their cause.
  findings::Findings new_errors() const;

  // Returns the streams that have fewer watchers than before the run, as "APP/KV_prices (2 of 6)".
  std::vector<std::string> streams_missing_watchers() const;

 private:
  struct Requests {
    Comparison comparison;
    base::WallTime last_seen{};
    base::nanoseconds interval = base::nanoseconds::max();  // between the last two requests
    bool has_canary_responded = false;
    bool has_passed_meta_leader = false;  // on a canary
    bool fails_on_meta_leader = false;
    std::optional<ApiCall> last_error = {};
  };

  struct Stream {
    Comparison comparison;
    std::string path;
    std::string leader = {};
    std::string rejecting_leader = {};
    base::Time sampled{};
    std::uint64_t last_seq = 0;
    base::WallTime last_growth{};
    bool is_growing = false;
    bool was_led_by_canary = false;
    std::deque<Arrivals> arrivals = {};  // since it last grew, in ascending order
    int watchers_before = 0;
    int watchers = 0;
  };

  struct AuthRejections {
    findings::Finding finding;
    std::vector<std::string> instances;
    bool is_significant = false;
    bool works_on_old_server = false;
  };

  Side side_of(const std::string& node) const {
    return is_canary(node) ? Side::canary : Side::old_server;
  }

  void count_calls(const cluster::Snapshot& now);
  void count(const ApiCall& call);
  Verdict verdict_of(const RequestKind& kind, const Requests& requests) const;
  void observe_auth_results(const cluster::Snapshot& now, const cluster::Baseline& before);
  void observe_clients(const cluster::Snapshot& now);
  std::set<std::string> passed_applications() const;
  void observe_streams(const cluster::Baseline& before);
  void observe_publishes(Stream& stream, const cluster::GroupReplica& leader) const;

  std::map<std::string, base::WallTime> changed_at_;  // by canary
  std::set<std::string> old_servers_;
  base::WallTime time_;      // server time
  std::string meta_leader_;  // the last one seen
  base::WallTime meta_leader_since_;
  std::string previous_meta_leader_;
  std::shared_ptr<const cluster::RaftGroups> groups_;
  std::set<std::string> worked_before_;
  std::deque<ApiCall> uncounted_;
  std::map<RequestKind, Requests> requests_;
  std::map<std::string, Stream> streams_;                  // by Raft group key
  std::map<std::string, AuthRejections> auth_rejections_;  // by canary
  std::set<std::string> rejected_by_old_servers_;          // instances
  std::set<std::string> applications_;  // and kinds of leaf nodes, if ever seen connected
  std::set<std::string> tested_clients_;
  std::set<std::string> untested_clients_;
  // The first message count of each leaf node on a canary, by server, connection ID and name.
  std::map<std::tuple<std::string, std::uint64_t, std::string>, std::int64_t> leaf_messages_;
  std::set<std::string> working_leafs_;  // kinds that have had messages since
  clients::Fleets fleets_;
  WorkAnalysis work_;
  ChangeTimes change_times_;  // changed_at_ by natsctl's clock
};

// Builds a kAuthRejected finding, which reports that the given clients failed to authenticate on
// `node`.
findings::Finding describe_auth_rejection(const cluster::Sample& node,
                                          const std::vector<std::string>& instances);

// Converts a finding of another kind that lacks proof.
findings::Finding as_inconclusive(const findings::Finding& finding);

}  // namespace canary
