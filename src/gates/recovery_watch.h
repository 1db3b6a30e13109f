// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/condition.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

// Tells a slow server from a stuck one (invariant I35).
//
// A restarted server first recovers its store (cluster/store_recovery.h), and then catches up with
// the leaders of its Raft groups. The watch follows both phases on every server, and answers two
// questions:
//
// - Is it worth waiting? Only a new best counts as progress: more streams restored, or a replica
//   closer to its leader than before. A crash loop, or a replica that keeps falling back, therefore
//   cannot extend a wait forever. One replica is enough, because servers limit how many catch up at
//   once.
// - Is the server stuck? Here any movement of a lagging replica clears the suspicion, because the
//   answer can cause a rollback.
//
// Lag is timed by the /jsz samples, which can be far apart, and not by the clock. Brief lag is
// normal under load, and is ignored.
namespace gates {

struct JetStreamContext;

// How long a leader may go without hearing from a restarted server. This allows for NATS retrying
// a stalled catch-up after 30 s, and for an election of up to 9 s.
// Source: nats-server server/jetstream_cluster.go, processCatchupSnapshot; server/raft.go.
inline constexpr base::nanoseconds kMaxTimeWithoutProgress = std::chrono::seconds(45);

// The Raft groups in which a server lags, or which have no leader.
struct Lag {
  std::string node = {};
  std::set<std::string> names = {};  // "stream APP/ORDERS", "the meta group"; empty: no lag
  // The paths of the affected streams, including the streams of affected consumers.
  std::set<std::string> streams = {};
  base::nanoseconds without_progress{};
  // True if the server has no contact with any group leader, and all affected Raft groups can
  // survive a temporary loss of quorum (they use file storage, and none is the meta group).
  bool is_only_cut_off = false;
  // True if the server has started its replica of a group, but that group's leader has not heard
  // from the server for kGracePeriod. A server that is merely slow still answers heartbeats.
  bool is_out_of_contact = false;

  bool is_stuck() const { return without_progress >= kGracePeriod; }

  bool cannot_rejoin() const { return is_stuck() && is_out_of_contact; }

  // Describes the lag, e.g. "n1 cannot rejoin stream APP/ORDERS and 2 more, and has made no
  // progress for 45s".
  std::string describe() const;
};

// Not thread-safe.
class RecoveryWatch {
 public:
  // Takes the result of a poll, and returns whether any server has made progress. Ignores streams
  // that the operator has accepted as unhealthy or damaged.
  bool observe(const GateContext& context);

  // Returns no lag while any server is unavailable, because that server may be the cause.
  Lag lag_of(const std::string& node) const;

  // Describes the recovery in progress, or returns an empty string if there is none:
  //   n2 is recovering its store: 8 of 10 streams
  //   n2 is catching up: 40 MiB of 95 MiB at 1.6 MiB/s, about 35s left
  std::string describe() const;

  bool is_recovering_store() const { return !store_recovery_.empty(); }

 private:
  struct Replica {
    std::string stream = {};    // empty for the meta group
    std::uint64_t stored = 0;   // changes whenever the replica stores something
    std::uint64_t missing = 0;  // messages and Raft entries
    std::uint64_t missing_bytes = 0;
    bool has_leader = true;
    bool is_only_cut_off = false;
    bool is_out_of_contact = false;
    base::Time lags_since{};
  };

  using Replicas = std::map<std::string, Replica>;  // by the name of the group

  // A replica's first and smallest distance from its leader.
  struct Record {
    std::uint64_t first = 0;
    std::uint64_t best = 0;
  };

  struct Server {
    std::uint64_t restored = 0;  // the furthest step of its store recovery; 0 if none was seen
    Replicas lagging = {};
    std::map<std::string, Record> records = {};  // kept after a replica has caught up
    base::Time last_movement = base::Time::min();
    base::Time last_progress = base::Time::min();
    std::uint64_t missing_bytes = 0;
    std::uint64_t bytes_to_copy = 0;  // the highest `missing_bytes`, seen at `copy_started`
    base::Time copy_started{};
  };

  static std::map<std::string, Replicas> find_lagging(const GateContext& context,
                                                      const JetStreamContext& jetstream);
  static Replica measure(const cluster::RaftGroupView& group,
                         const std::string& node,
                         const nats::RaftPeer* peer);
  bool observe_stores(const GateContext& context);
  bool observe_replicas(const GateContext& context);
  bool update(Server& server, Replicas lagging) const;
  bool is_lasting(const Replica& replica) const;
  std::string describe_catch_up(const Server& server) const;

  std::map<std::string, Server> servers_;
  std::string store_recovery_;
  std::shared_ptr<const cluster::RaftGroups> groups_;  // null while a server is unavailable
  base::Time sample_time_{};                           // of `groups_`
};

}  // namespace gates
