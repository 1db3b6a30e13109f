// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "run/stored_change.h"

#include <map>
#include <optional>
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

// The history in one store.
struct HistoryCopy {
  std::vector<std::string> members = {};   // the Pods of a StatefulSet share a store
  std::vector<HistoryEntry> entries = {};  // in the order in which they were last written
  bool is_readable = false;
  std::map<std::string, ChangeAnnotations> annotations = {};  // by the first run of the change

  ChangeAnnotations annotations_of(const HistoryEntry& change) const;
  const HistoryEntry* find(const HistoryEntry& claim) const;  // see is_same_claim(); may be nullptr
};

// Whoever controls a server can write its copy. `entries` is therefore only for display, and the
// functions take from no copy what it says about the servers of another (invariant I47).
struct ClusterHistory {
  std::vector<HistoryEntry> entries = {};  // the most recently updated one is last
  std::vector<std::string> problems =
      {};  // why it may be incomplete: "h1:4222: an entry is invalid"
  std::vector<HistoryCopy> copies = {};

  const HistoryCopy* copy_of(const std::string& member) const;  // nullptr if it has no store

  // Returns whether two copies make this claim, or the only one does.
  bool is_confirmed(const HistoryEntry& claim) const;

  // Returns the number that most copies give the change, or 0 if none has it.
  std::int64_t number_of(const HistoryEntry& change) const;

  // Returns the latest state of the claim. Each copy that has it says whether its own servers were touched.
  HistoryEntry merge(const HistoryEntry& claim) const;

  // Returns the confirmed entry that has this run, if any.
  std::optional<HistoryEntry> find_run(const std::string& run) const;

  // Returns the entries that follow `change` in the member's own copy, and have touched that member.
  std::vector<HistoryEntry> changes_after(const HistoryEntry& change,
                                          const std::string& member) const;
};

// Returns whether both describe one change, with the same versions and the same config backup.
bool is_same_claim(const HistoryEntry& one, const HistoryEntry& other);

// Returns whether the entry is that of a reload, or of the rollback of one.
bool changes_config(const HistoryEntry& entry);

// Merges the copies of all members, and numbers the changes of an earlier natsctl. Fails only if no copy
// can be read.
base::Result<ClusterHistory> read_history(const plan::Plan& plan, platform::Executors& executors);

using PreviousBuilds = std::map<std::string, PreviousBuild>;  // by member

// Adds the entries to the copy of each member but those in `skipped`. A new change gets the next number.
// `builds` belong to the last entry. Returns the errors by member.
std::map<std::string, base::Error> write_history(const plan::Plan& plan,
                                                 platform::Executors& executors,
                                                 const std::vector<HistoryEntry>& entries,
                                                 const std::vector<std::string>& skipped = {},
                                                 const PreviousBuilds& builds = {});

// Deletes the copy of a server that ceases to exist.
base::Result<void> erase_history(platform::Executor& executor);

// Returns the document with `entry` in place of an earlier state of that change. Drops invalid lines,
// and the oldest entries beyond the limits, except for the last change of version. An annotation that the
// change already has stays. No I/O.
std::string with_history_entry(const std::string& document,
                               const HistoryEntry& entry,
                               ChangeAnnotations annotations = {});

}  // namespace run
