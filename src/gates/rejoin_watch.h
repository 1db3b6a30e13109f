// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "gates/condition.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>

// Tells a restarted server that catches up from one that makes no progress (I32).
//
// A server lags in a Raft group if the leader does not report it as current, or if there is no leader. It
// makes progress when one of these replicas stores more, has less to fetch, or becomes current. Servers
// limit how many replicas they bring up to date at once, so the progress of one counts for all. A
// replica that lags only for a moment, as all do under load, does not count.
namespace gates {

// A catch-up that receives nothing begins again after 30 s, and an election takes up to 9 s.
// Source: nats-server server/jetstream_cluster.go, processCatchupSnapshot; server/raft.go.
inline constexpr base::nanoseconds kMaxTimeWithoutProgress = std::chrono::seconds(45);

// The groups that a server has not rejoined.
struct Lag {
  std::string node = {};
  std::set<std::string> names = {};  // "stream APP > ORDERS", "the meta group"; empty: no lag
  std::set<std::string> streams =
      {};  // the paths of these streams, and of those of these consumers
  base::nanoseconds without_progress{};
  // No leader hears from it, and the groups survive a time without a quorum: they are on disk, and the
  // meta group is not among them.
  bool is_only_cut_off = false;

  bool is_stuck() const { return without_progress >= kPatience; }

  // "n1 cannot rejoin stream APP > ORDERS and 2 more, and has made no progress for 45s"
  std::string describe() const;
};

// Observes the node of one step. Not thread-safe.
class RejoinWatch {
 public:
  // Call it with every poll. Ignores the streams that are accepted as unhealthy or damaged. While any
  // server is silent, there is no evidence, and the time without progress begins again.
  Lag observe(const GateContext& context);

 private:
  struct Position {
    base::Time lags_since;
    std::uint64_t stored = 0;   // by its own count
    std::uint64_t missing = 0;  // by that of the leader
  };

  std::map<std::string, Position> lagging_;  // by name
  base::Time last_progress_{};
};

}  // namespace gates
