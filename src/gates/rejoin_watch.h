// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/condition.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>

// Detects whether a restarted server is catching up or stuck (invariant I32).
//
// A server lags in a Raft group if the leader does not report it as current, or if there is no
// leader. It makes progress when any lagging replica stores more data, reduces its lag or becomes
// current. Progress on one replica is enough, because servers limit how many catch up at once.
// Brief lag is normal under load and is ignored.
namespace gates {

// How long a restarted server may go without making progress in catching up. This allows for NATS
// retrying a stalled catch-up after 30 s, and for an election of up to 9 s.
// Source: nats-server server/jetstream_cluster.go, processCatchupSnapshot; server/raft.go.
inline constexpr base::nanoseconds kMaxTimeWithoutProgress = std::chrono::seconds(45);

// The Raft groups that a restarted server has not rejoined.
struct Lag {
  std::string node = {};
  std::set<std::string> names = {};  // "stream APP/ORDERS", "the meta group"; empty: no lag
  std::set<std::string> streams =
      {};  // paths of the affected streams, including those of consumers
  base::nanoseconds without_progress{};
  // True if the server has no contact with any group leader, and all affected Raft groups can
  // survive a temporary loss of quorum (they use file storage, and none is the meta group).
  bool is_only_cut_off = false;

  bool is_stuck() const { return without_progress >= kPatience; }

  // Describes the lag, e.g. "n1 cannot rejoin stream APP/ORDERS and 2 more, and has made no
  // progress for 45s".
  std::string describe() const;
};

// Tracks whether a restarted server is catching up with its Raft groups. Not thread-safe.
class RejoinWatch {
 public:
  // Returns the Raft groups that the node has not caught up with. Call this after every poll.
  // Ignores streams that the operator has accepted as unhealthy or damaged. If any server is not
  // responding, progress cannot be measured, so the stall timer is reset.
  Lag observe(const GateContext& context);

 private:
  struct Position {
    base::Time lags_since;
    std::uint64_t stored = 0;   // as reported by the replica
    std::uint64_t missing = 0;  // as reported by the leader
  };

  std::map<std::string, Position> lagging_;  // by name
  base::Time last_progress_{};
};

}  // namespace gates
