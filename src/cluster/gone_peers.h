// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// The peers of a JetStream meta group that do not run.
namespace cluster {

struct MetaPeer {
  nats::RaftPeer peer;  // as the meta leader reports it
  std::string domain;

  // A server that has restarted knows only the IDs of peers that have been silent since.
  const std::string& label() const { return peer.has_name() ? peer.name : peer.peer; }

  bool is_named(const std::string& name) const { return peer.name == name || peer.peer == name; }

  bool is_silent() const;
};

// Returns the peers of all meta groups that are no responding server of the snapshot. Pure.
std::vector<MetaPeer> peers_outside_of(const Snapshot& now);

// Returns the server as a peer of a meta group that another one leads, whether or not it responds. Pure.
std::optional<MetaPeer> find_follower(const Snapshot& now, const std::string& name);

// Returns whether the server is no longer in a meta group. Without a leader, only its own state tells. Pure.
bool has_left_meta_group(const Snapshot& now, const std::string& name);

// Returns whether a server of the snapshot leads the meta group of the domain. Pure.
bool has_meta_leader(const Snapshot& now, const std::string& domain);

}  // namespace cluster
