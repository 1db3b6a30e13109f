// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/offline_peers.h"

#include <string>
#include <vector>

// Finds the meta groups that cannot elect a leader because too few of their peers respond. No I/O.
namespace cluster {

struct LostQuorum {
  std::string domain = {};
  std::vector<std::string> survivors = {};  // the peers that respond; a spare server is none yet
  std::vector<MetaPeer> lost = {};          // each with the latest contact of any survivor

  std::size_t size() const { return survivors.size() + lost.size(); }
};

// Without a leader, only a server with the rescue API lists its peers. The result is empty for others.
// Source: nats-server server/monitor.go, Jsz; seen with 2.15.1.
std::vector<LostQuorum> find_lost_quorums(const Snapshot& now);

// Returns the peers of all these groups, and those of peers_outside_of().
std::vector<MetaPeer> find_absent_peers(const Snapshot& now);

}  // namespace cluster
