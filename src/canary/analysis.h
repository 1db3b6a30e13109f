// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "canary/api_call.h"
#include "clients/pacing.h"
#include "cluster/flow_watch.h"
#include "findings/finding.h"

#include <map>
#include <set>
#include <vector>

namespace canary {

// Canary analysis (invariant I33) compares how applications behave on the servers that a run has already
// updated (the canaries) and on the old servers. It needs no version-specific knowledge and does no
// I/O.
//
// These count as regressions:
// - Authentication: only canaries reject a client or leaf node (locked_out.h).
// - JetStream API: a request succeeds on an old server, but always fails with a new error on
//   canaries.
// - Subscriptions: an application with a fixed set of subjects is missing some of them on a canary.
// - Progress: a stream or consumer stalls with a canary as its leader, and resumes with an old
//   server.
//
// Applications also break for unrelated reasons, such as a deployment (invariant I23).
// actions/analyze_canary.cc therefore moves the leaders or the client back to an old server first,
// and reports a regression only if the failure goes away. If no old server can take over, an API
// request that used to succeed and keeps failing counts as a regression without that confirmation.

extern const findings::Kind kRegression;     // subject: an application, stream or consumer
extern const findings::Kind kLoginRejected;  // subject: the node that rejects the clients

// Returns whether a value passed to --accept names a problem found by canary analysis (kRegression
// or kLoginRejected).
bool is_regression(const std::string& risk);

// A failure observed on a canary (a server that has already been updated).
struct Failure {
  findings::Finding finding;
  std::string stream = {};  // "ACCOUNT/STREAM", if its leaders may be the cause
  bool involves_meta_leader = false;
  bool is_regression = true;                       // the failure went away on an old server
  std::optional<clients::Connection> client = {};  // the client to retry on an old server
};

// Returns the name under which similar leaf nodes are grouped, e.g. "leaf node APP/edge-*". Leaf
// nodes of one kind probably share a config.
std::string kind_of(const nats::LeafInfo& leaf);

// Accumulates observations during a run and reports failures on canaries (servers that have already
// been updated). Not thread-safe.
class Analysis {
 public:
  // Updates the analysis from a new snapshot. Servers that run version `release` count as canaries.
  // Pass an empty `release` if the run does not change the version; any server that has restarted
  // or reloaded since `before` then counts as a canary.
  void observe(const cluster::Snapshot& now,
               const cluster::Baseline& before,
               const std::string& release);
  // These functions add data to the snapshot last passed to observe(): client connections, and
  // stalled streams and consumers. Each connection must include its subscriptions.
  void add_connections(const clients::Connections& all);
  void add_stalls(const std::vector<cluster::Stall>& stalls);
  // Queues a JetStream API call for analysis. The call is not counted until observe() receives
  // newer monitoring data from the server that handled the call. That data shows whether the server
  // had already been updated.
  void add_call(ApiCall call);

  bool is_canary(const std::string& node) const { return canaries_.contains(node); }

  bool has_canary() const { return !canaries_.empty(); }

  const std::set<std::string>& old_servers() const { return old_servers_; }

  std::vector<Failure> failures() const;
  // Discards the failures that persisted after the workload was moved back to a server that has not
  // been updated. Such failures are not regressions.
  void dismiss_unconfirmed();

  // Returns whether a JetStream API request has only just started failing on updated servers. If
  // so, the caller should wait for the application to retry before drawing a conclusion.
  bool has_new_errors() const;
  // Returns whether it is worth waiting for more JetStream API requests. This is true if a frequent
  // type of request has not yet been tested on an updated server, and an updated server would
  // handle the next such request.
  bool expects_requests() const;

  // Returns the keys of the active streams that have not yet had an updated server as their leader.
  // Streams that receive API requests come first.
  std::vector<std::string> untested_streams() const;

  // Returns the connected applications and groups of similar leaf nodes that have not yet connected
  // to an updated server.
  const std::set<std::string>& untested_clients() const { return untested_clients_; }

  // Returns the kinds of JetStream API requests that no updated server has handled yet, as
  // "<operation> by <application>", e.g. "STREAM.INFO by console".
  std::set<std::string> untested_requests() const;

 private:
  struct Requests {
    int old_successes = 0;
    base::WallTime last_old_success{};
    base::nanoseconds interval = base::nanoseconds::max();  // between the last two successes
    std::set<int> old_errors = {};
    bool has_succeeded = false;  // this and the next two fields refer to canaries
    int errors = 0;
    std::optional<ApiCall> last_error = {};
    bool is_confirmed = false;  // succeeded on an old server after failing on canaries
    bool is_dismissed = false;

    bool is_failing() const {
      return last_error && !has_succeeded && !old_errors.contains(last_error->error_code);
    }

    bool is_untested() const { return old_successes > 0 && !has_succeeded && !last_error; }
  };

  struct Stream {
    std::string path;
    std::uint64_t first_seen = 0;  // the last sequence when first observed
    bool is_written = false;
    bool is_tested = false;
  };

  struct StalledGroup {
    Failure failure;
    std::uint64_t position = 0;  // the sequence at which it stalled
  };

  struct Subscriber {
    std::set<std::string> subjects;  // on old servers
    std::set<std::string> instances = {};
    bool is_exempt = false;  // its subjects vary, or a canary has them all
    std::optional<Failure> loss = {};
  };

  void count(const ApiCall& call, bool is_of_canary);
  void observe_clients(const cluster::Snapshot& now);
  void observe_streams();
  std::string leader_of(const std::string& key) const;

  std::set<std::string> canaries_;
  std::set<std::string> old_servers_;
  base::WallTime time_;  // server time
  bool is_meta_leader_canary_ = false;
  std::shared_ptr<const cluster::RaftGroups> groups_;
  std::vector<ApiCall> uncounted_;
  std::map<RequestKind, Requests> requests_;
  std::map<std::string, Stream> streams_;          // by Raft group key
  std::map<std::string, StalledGroup> stalls_;     // by Raft group key
  std::map<std::string, Subscriber> subscribers_;  // by application
  findings::Findings rejected_logins_;
  std::set<std::string> tested_clients_;
  std::set<std::string> untested_clients_;
};

// Builds a kLoginRejected finding, which reports that the given clients failed to authenticate on
// `node`.
findings::Finding login_rejected(const cluster::Sample& node,
                                 const std::vector<std::string>& instances);

}  // namespace canary
