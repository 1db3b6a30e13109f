// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/restore_plan.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>

namespace backup {

// Reserves room for the streams of a restore in their accounts and on the servers. No I/O.
class Capacity {
 public:
  explicit Capacity(const cluster::Snapshot& now);  // `now` must outlive this object

  // Returns a sentence about the limit that the stream would exceed, or an empty string.
  std::string reserve_in_account(const PlannedStream& stream);

  struct Obstacle {
    std::string what;
    std::string remedy;
  };

  std::optional<Obstacle> reserve_on_servers(const PlannedStream& stream);

 private:
  // Returns the eligible servers of the cluster that has the most.
  std::vector<const cluster::Sample*> find_eligible_servers(const PlannedStream& stream) const;

  const cluster::Snapshot& now_;
  // By account, tier and the name of a counter in $JS.API.INFO.
  std::map<std::tuple<const TargetAccount*, std::string, std::string>, std::uint64_t> added_;
  std::map<std::pair<std::string, bool>, std::uint64_t> free_;  // by node, and whether it is memory
};

}  // namespace backup
