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

// Canary analysis (I33): compares what applications experience on the servers that a run has changed, the canaries, with
// what they experience on the old ones. It needs no knowledge of a release. Pure.
//
// | Signal | A regression is |
// |---|---|
// | logins | a client or leaf node that only canaries reject (logins.h) |
// | JetStream API | a request that succeeds on an old server, and that canaries only ever answer with a new error |
// | subscriptions | an application with a fixed set of subjects that has only a part of them on a canary |
// | progress | a stream or consumer that stalls under a canary, and resumes under an old leader |
//
// Applications also break by themselves, as in a deployment (I23). So actions/analyze_canary.cc first returns the leaders
// or the client to an old server. Only a failure that ends there is a regression.

extern const findings::Kind kRegression;     // subject: an application, stream or consumer
extern const findings::Kind kLoginRejected;  // subject: the node that rejects them

// Returns whether an entry for --accept belongs to one of these two.
bool is_regression(const std::string& risk);

// Something that fails on a canary.
struct Failure {
  findings::Finding finding;
  std::string stream = {};  // "ACCOUNT/STREAM", if its leaders may be the cause
  bool involves_meta_leader = false;
  bool is_regression = true;                       // an old server has ended it
  std::optional<clients::Connection> client = {};  // that an old server should serve for comparison
};

// Returns "leaf node APP/edge-*". The leaf nodes of one kind probably share their config.
std::string kind_of(const nats::LeafInfo& leaf);

// Not thread-safe.
class Analysis {
 public:
  // `release`: the version of the canaries. Empty: the run keeps the version, and a canary is a server that has
  // restarted or reloaded since `before`.
  void observe(const cluster::Snapshot& now,
               const cluster::Baseline& before,
               const std::string& release);
  // These refer to the last observe(). The connections need their subjects.
  void add_connections(const clients::Connections& all);
  void add_stalls(const std::vector<cluster::Stall>& stalls);
  // The call counts once observe() has seen a later sample of its server, which shows what that server was then.
  void add_call(ApiCall call);

  bool is_canary(const std::string& node) const { return canaries_.contains(node); }

  bool has_canary() const { return !canaries_.empty(); }

  const std::set<std::string>& old_servers() const { return old_servers_; }

  std::vector<Failure> failures() const;
  // Forgets the failures that an old server has not ended either.
  void dismiss_unconfirmed();

  // Returns whether a request has just begun to fail, so that its next attempts will tell more.
  bool has_new_errors() const;
  // Returns whether a canary has yet to answer a request that is frequent, and that it would get now.
  bool expects_requests() const;

  // Returns the keys of the active streams that no canary has led, beginning with those that get API requests.
  std::vector<std::string> untested_streams() const;

  // The applications and kinds of leaf nodes that are connected, and have never been connected to a canary.
  const std::set<std::string>& untested_clients() const { return untested_clients_; }

  // Returns "STREAM.INFO by console" for each kind of request that only old servers have answered.
  std::set<std::string> untested_requests() const;

 private:
  struct Requests {
    int old_successes = 0;
    base::WallTime last_old_success{};
    base::nanoseconds interval = base::nanoseconds::max();  // between the last two of these
    std::set<int> old_errors = {};
    bool has_succeeded = false;  // on a canary, as are the next two
    int errors = 0;
    std::optional<ApiCall> last_error = {};
    bool is_confirmed = false;  // by a success on an old server after these errors
    bool is_dismissed = false;

    bool is_failing() const {
      return last_error && !has_succeeded && !old_errors.contains(last_error->error_code);
    }

    bool is_untested() const { return old_successes > 0 && !has_succeeded && !last_error; }
  };

  struct Stream {
    std::string path;
    std::uint64_t first_seen = 0;  // its last sequence
    bool is_written = false;
    bool is_tested = false;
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
  base::WallTime time_;  // by the clocks of the servers
  bool is_meta_leader_canary_ = false;
  cluster::RaftGroupCache cache_;
  std::shared_ptr<const cluster::RaftGroups> groups_;
  std::vector<ApiCall> uncounted_;
  std::map<RequestKind, Requests> requests_;
  std::map<std::string, Stream> streams_;          // by key
  std::map<std::string, Failure> stalls_;          // by key
  std::map<std::string, Subscriber> subscribers_;  // by application
  findings::Findings rejected_logins_;
  std::set<std::string> tested_clients_;
  std::set<std::string> untested_clients_;
};

// Returns the finding for clients that a node rejects.
findings::Finding login_rejected(const cluster::Sample& node,
                                 const std::vector<std::string>& instances);

}  // namespace canary
