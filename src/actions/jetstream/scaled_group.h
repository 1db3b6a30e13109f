// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "cluster/raft_groups.h"

#include <filesystem>
#include <map>
#include <string>

namespace actions {

// The original state of a stream or consumer that is temporarily scaled during a run. Written to
// the journal before the replica count changes (invariant I16).
struct ScaledGroup {
  cluster::RaftGroupView group;  // only the name fields are set
  // The server's time when this state was recorded. If the stream's creation time is later, the
  // original stream has been deleted and recreated.
  base::WallTime recorded{};
  int replicas = 1;
  std::string leader;
  int scaled_to = 3;                // an upgrade adds replicas, and a repair removes them
  std::uint64_t last_sequence = 0;  // of a stream before it was scaled; 0 if unknown

  bool has_grown() const { return scaled_to > replicas; }
};

using ScaledGroups = std::map<std::string, ScaledGroup>;  // keyed like cluster::RaftGroups

// Returns whether any group was scaled below its original replica count.
bool has_shrunk(const ScaledGroups& scaled);

// Serializes each group as a compact array, since there may be thousands:
// [domain, account, stream, consumer, recorded, replicas, leader, scaled_to, last_sequence]
base::Json scaled_groups_to_json(const ScaledGroups& scaled);
ScaledGroups scaled_groups_from_json(const base::Json& json);

// Returns the commands that restore the original replica counts, on a single line. If there are
// many commands, writes them to a file in the run directory and returns a line that refers to the
// file.
std::string restore_commands(const ScaledGroups& scaled,
                             const std::filesystem::path& run_directory);

}  // namespace actions
