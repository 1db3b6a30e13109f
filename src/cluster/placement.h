// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

// Decides whether a stream may get replicas, for upgrades, repairs and replacements. Pure.
// Source: nats-server server/jetstream_cluster.go, selectPeerGroup; observed on 2.9.10, 2.10.27 and 2.15.1.
namespace cluster {

// The replicas that a stream or consumer is to have.
struct ReplicaRequest {
  int count = 0;
  std::string leaving = {};    // its replica is dropped after the new one has caught up
  std::string successor = {};  // must take the new replica, unless it has one
  std::string source = {};  // all other replicas are dropped first, and then copied from this one
};

// Remembers what it has granted, so that several streams cannot get the same room.
class Placement {
 public:
  // The plan and the snapshot must outlive this object. `before` has the releases of a rollback.
  Placement(const plan::Plan& plan, const Snapshot& now, const Baseline& before = {});

  // Returns why the servers cannot give the group these replicas, or else reserves their room and returns
  // an empty text. It looks at placement tags, unique_tag, max_ha_assets, and the limits of the servers
  // and of the account. The meta leader chooses among the servers, so each of them must have the room.
  std::string reserve(const RaftGroupView& group, const ReplicaRequest& request);

  // Returns how one of the releases can damage a group that is scaled up from `replicas`; empty if none
  // is known to.
  std::string find_defect(const RaftGroupView& group, int replicas) const;

 private:
  using Servers = std::vector<const Sample*>;

  struct Room {
    std::map<std::string, std::uint64_t> added_by_server;
    std::map<std::string, std::uint64_t> added_by_account;
    std::map<std::string, std::uint64_t> reserved_by_server;  // these two with the present streams
    std::map<std::string, std::uint64_t> reserved_by_account;
  };

  Servers find_takers(const RaftGroupView& group, const ReplicaRequest& request) const;
  std::string check_zones(const RaftGroupView& group,
                          const ReplicaRequest& request,
                          Servers servers) const;
  std::string check_account(const RaftGroupView& stream, const ReplicaRequest& request, int added);
  std::string check_space(const RaftGroupView& stream, const Servers& takers);
  std::string check_raft_groups(const Servers& servers, std::int64_t added);
  std::string reserve_max_bytes(const RaftGroupView& stream, Servers takers, int added);

  Room& room_for(const RaftGroupView& stream) { return stream.is_in_memory() ? memory_ : disk_; }

  const plan::Plan& plan_;
  const Snapshot& now_;
  std::set<std::string> running_;     // releases
  std::set<std::string> during_run_;  // also the target, and those of a rollback
  Room disk_;
  Room memory_;
  std::map<std::string, std::int64_t> added_groups_;  // by server
};

// Returns why no replica count may be changed with the releases that run now; empty if it may.
std::string scaling_obstacle(const Snapshot& now);

// Returns whether that many bytes leave enough of a storage limit for the messages that arrive
// during the run.
bool fits_limit(std::uint64_t bytes, std::uint64_t limit);

}  // namespace cluster
