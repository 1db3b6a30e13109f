// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <string>
#include <vector>

// Finds JetStream meta group peers that are no longer running. No I/O.
namespace cluster {

// Returns whether both arguments identify the same server. Each is a server name or a peer ID.
bool is_same_peer(const std::string& one, const std::string& other);

// Returns whether `peer` is the given server, even if the reporting server does not know its name.
bool is_peer(const nats::RaftPeer& peer, const std::string& name_or_id);

struct MetaPeer {
  nats::RaftPeer peer;  // as reported by the meta leader
  std::string domain;

  // Returns the peer's name, or its ID if the name is unknown. After a restart, a server knows only
  // the names of the peers that it has heard from.
  const std::string& label() const { return peer.has_name() ? peer.name : peer.peer; }

  bool is_named(const std::string& name) const { return is_peer(peer, name); }

  bool is_silent() const;
};

// Returns the meta group peers that do not match any responding server in the snapshot.
std::vector<MetaPeer> peers_outside_of(const Snapshot& now);

// Looks up a server in the meta leader's list of followers, whether or not that server is
// responding. Returns nullopt if it is not listed, which includes the meta leader itself.
std::optional<MetaPeer> find_follower(const Snapshot& now, const std::string& name);

// Returns whether the server has left the meta group. If there is no meta leader, relies on the
// server's own report.
bool has_left_meta_group(const Snapshot& now, const std::string& name);

// Returns whether a stopped server is known not to be in the meta group that it would share with
// `peers`. It cannot report its domain, so each domain of a responding peer needs a meta leader.
bool is_missing_from_meta_group(const Snapshot& now,
                                const std::string& name,
                                const std::vector<std::string>& peers);

// Returns whether a server in the snapshot is the meta leader of the domain.
bool has_meta_leader(const Snapshot& now, const std::string& domain);

}  // namespace cluster
