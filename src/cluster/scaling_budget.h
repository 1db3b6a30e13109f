// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/raft_groups.h"
#include "plan/plan.h"

#include <cstdint>
#include <set>
#include <string>

namespace cluster {

// The space for scaled groups in the run record, from which another machine restores their replica
// counts (invariant I28). See platform::StoredRecord.
inline constexpr std::size_t kMaxBytesOfRecordedGroups = 180'000;

// Limits the Raft groups and bytes that a run adds to the servers by scaling streams up. Each limit
// is a share of what the servers already carry, with a minimum that covers small clusters. The
// groups must also fit into the run record. No I/O.
class ScalingBudget {
 public:
  // `scaled` has the keys of the groups that an unfinished run has selected. They are charged first.
  ScalingBudget(const plan::Plan& plan,
                const RaftGroups& groups,
                const std::set<std::string>& scaled);

  // The cost of a stream includes its durable consumers.
  bool allows(const RaftGroupView& group) const;
  void charge(const RaftGroupView& group);

 private:
  struct Amount {
    std::uint64_t groups = 0;
    std::uint64_t disk = 0;  // bytes on all servers
    std::uint64_t memory = 0;
    std::uint64_t record = 0;  // bytes
  };

  static Amount cost_of(const RaftGroupView& group);
  bool is_charged(const RaftGroupView& group) const;

  Amount remaining_;
  std::set<std::string> charged_;  // by key
};

}  // namespace cluster
