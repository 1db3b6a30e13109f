// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

// Decides whether replicas can be added to a stream during an upgrade, repair or replacement. No
// I/O.
// Source: nats-server server/jetstream_cluster.go, selectPeerGroup; observed on 2.9.10, 2.10.27 and
// 2.15.1.
namespace cluster {

// The desired replicas of a stream or consumer.
struct ReplicaRequest {
  int count = 0;
  std::string leaving = {};    // server whose replica is dropped once the new one catches up
  std::string successor = {};  // server that must end up with a replica
  std::string source = {};     // server to copy from, after all other replicas are dropped
};

// The max_ha_assets in the configs of the servers that do not report it, by node. It is 0 for no
// limit, and unset if the config cannot be read.
using GroupLimits = std::map<std::string, std::optional<std::int64_t>>;

// Returns whether /varz has the server's JetStream limits, which it does from 2.11 on.
bool reports_limits(const Sample& sample);

// Returns whether the server takes streams, and has the stream's placement tags. REQUIRES: /varz.
bool has_placement_tags(const Sample& sample, const nats::StreamSettings& stream);

// Returns why `servers` cannot hold `count` replicas under `unique_tag`, or an empty string.
std::string check_unique_tag(const nats::JetStreamConfig& config,
                             const nats::StreamSettings& stream,
                             std::vector<const Sample*> servers,
                             int count);

// Checks and reserves capacity for new replicas, so that two streams cannot claim the same
// capacity.
class Placement {
 public:
  // Creates a capacity checker for the servers in the snapshot `now`. The plan and the snapshot must
  // outlive this object.
  Placement(const plan::Plan& plan, const Snapshot& now, GroupLimits limits = {});

  // Reserves capacity for the requested replicas. Returns an empty string on success, or the reason
  // why they cannot be placed. Checks placement tags, unique_tag, max_ha_assets, and server and
  // account limits. The meta leader may pick any eligible server, so all of them must have enough
  // capacity.
  std::string reserve(const RaftGroupView& group, const ReplicaRequest& request);

 private:
  using Servers = std::vector<const Sample*>;

  struct Room {
    std::map<std::string, std::uint64_t> added_by_server;
    std::map<std::string, std::uint64_t> added_by_account;
    std::map<std::string, std::uint64_t> reserved_by_server;  // includes existing streams
    std::map<std::string, std::uint64_t> reserved_by_account;
  };

  Servers find_eligible_servers(const RaftGroupView& group, const ReplicaRequest& request) const;
  std::string check_zones(const RaftGroupView& group,
                          const ReplicaRequest& request,
                          Servers servers) const;
  std::string check_account(const RaftGroupView& stream, const ReplicaRequest& request, int added);
  std::string check_space(const RaftGroupView& stream, const Servers& targets);
  std::string check_raft_groups(const Servers& servers, std::int64_t added);
  std::string reserve_max_bytes(const RaftGroupView& stream, Servers targets, int added);

  Room& room_for(const RaftGroupView& stream) { return stream.is_in_memory() ? memory_ : disk_; }

  const plan::Plan& plan_;
  const Snapshot& now_;
  const GroupLimits limits_;
  Room disk_;
  Room memory_;
  std::map<std::string, std::int64_t> added_groups_;  // by server
};

// Returns whether `bytes` fits within a storage limit, with headroom for messages published during
// the run.
bool fits_limit(std::uint64_t bytes, std::uint64_t limit);

}  // namespace cluster
