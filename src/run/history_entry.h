// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/json.h"
#include "base/units.h"
#include "run/exit_code.h"

#include <cstdint>
#include <string>
#include <vector>

// One change in the history that is stored with the servers (cluster_history.h). It contains no
// secret, path, image name or command to run.
//
// An entry is untrusted, because anyone who controls a server can write it. `natsctl rollback CLUSTER`
// therefore follows only a change on which the servers agree (last_change.h). The preflight checks and
// the confirmation prompt still apply. No I/O.
namespace run {

inline constexpr std::int64_t kHistoryFormat = 1;

// The result of a change whose natsctl is still running, or was killed.
inline constexpr const char* kUnfinishedResult = "unfinished";
inline constexpr const char* kRollbackCommand = "rollback";

struct HistoryEntry {
  using Texts = std::vector<std::string>;

  Texts runs = {};  // several after a handover, oldest first
  std::string cluster = {};
  std::string command = {};  // "upgrade", "downgrade", "rollback", "restart", "reload" ...
  base::WallTime started = {};
  base::WallTime updated = {};  // the end, unless the change is unfinished
  Texts from = {};              // the versions that it replaces; empty if it keeps the version
  std::string to = {};
  Texts digests = {};  // of the new binaries or images: "sha256:5f0c…"
  Texts servers = {};
  std::string config_backup =
      {};                // the ID under which the hosts keep the previous files of a reload
  Texts operators = {};  // "alice@laptop"
  Texts approvers = {};
  Texts accepted = {};      // risks, as for --accept
  std::string result = {};  // the ID of a Reason, or kUnfinishedResult

  bool changes_version() const { return !from.empty(); }

  bool has_succeeded() const { return result == id_of(Reason::succeeded); }

  // Returns whether both describe one change, possibly at different times.
  bool is_same_change(const HistoryEntry& other) const;
};

// Both directions shorten long texts and lists, and escape control characters.
base::Json to_json(const HistoryEntry& entry);

// Fails with ErrorCode::refused if a newer natsctl wrote the entry, and otherwise with
// ErrorCode::invalid.
base::Result<HistoryEntry> history_entry_from_json(const base::Json& json);

}  // namespace run
