// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "run/history_entry.h"

#include <map>
#include <string>
#include <vector>

// The past changes of a cluster, which any machine can read. Each member's RecordStore for
// platform::Document::history lists the changes that the member has seen, one JSON line for each.
//
// The history is separate from the lease (leases.h), so it never keeps a run from starting, and a
// natsctl that does not know it leaves it alone.
namespace run {

inline constexpr std::size_t kMaxHistoryEntries = 20;
inline constexpr std::size_t kMaxHistoryBytes =
    40'000;  // Kubernetes has 256 kB for all annotations

struct ClusterHistory {
  std::vector<HistoryEntry> entries = {};  // the most recently updated one is last
  std::vector<std::string> problems =
      {};  // why it may be incomplete: "h1:4222: an entry is invalid"

  const HistoryEntry* find_run(const std::string& run) const;  // nullptr if no entry has that run
};

// Merges the copies of all members. Fails only if none can be read.
base::Result<ClusterHistory> read_history(const plan::Plan& plan, platform::Executors& executors);

// Adds the entries to the copy of each member but those in `skipped`. Returns the errors by member.
std::map<std::string, base::Error> write_history(const plan::Plan& plan,
                                                 platform::Executors& executors,
                                                 const std::vector<HistoryEntry>& entries,
                                                 const std::vector<std::string>& skipped = {});

// Deletes the copy of a server that ceases to exist.
base::Result<void> erase_history(platform::Executor& executor);

// Returns the document with `entry` in place of an earlier state of that change. Drops invalid lines,
// and the oldest entries beyond the limits, except for the last change of version. No I/O.
std::string with_history_entry(const std::string& document, const HistoryEntry& entry);

}  // namespace run
