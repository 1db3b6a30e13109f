// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "run/history_entry.h"

#include <cstdint>
#include <string>
#include <vector>

// One line of a server's history: the keys of a HistoryEntry, and what only that history knows about
// the change. It is as untrusted as the entry. No I/O.
namespace run {

// Format 1 is a bare entry. Format 2 added the annotations.
inline constexpr std::int64_t kStoredChangeFormat = 2;

// What a server ran before a change of version. The Pods of a StatefulSet share one.
struct PreviousBuild {
  std::string version = {};    // empty if nothing is known
  std::string digest = {};     // of a binary: "sha256:5f0c…"
  std::string directory = {};  // the executor.dir in which the change kept and staged its binaries
  std::string image = {};
};

struct ChangeAnnotations {
  std::int64_t number = 0;  // from 1, in the order in which the changes began; 0 in format 1
  PreviousBuild previous = {};
  std::vector<std::string> planned = {};  // the store's members that the change was to reach
};

struct StoredChange {
  HistoryEntry entry = {};
  ChangeAnnotations annotations = {};
};

base::Json to_json(const StoredChange& change);

// Fails like history_entry_from_json(). An invalid annotation reads as a missing one.
base::Result<StoredChange> stored_change_from_json(base::Json json);

}  // namespace run
