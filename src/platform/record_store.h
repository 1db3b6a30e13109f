// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/fence.h"

#include <optional>
#include <string>

// Stores one small, opaque document alongside a server. Each Document has a store of its own.
//
// - Its location depends only on the server, not on the plan, the operator or their machine.
// - It survives a reboot, and can be read and written while the server is down.
// - Only users who control the server can write it. Writes by other users are ignored.
//
// A store may be used concurrently with the other operations of its executor.
namespace platform {

enum class Document {
  run,      // the lease and the run record (run/leases.h); exists only while a run is unfinished
  history,  // the past changes (run/cluster_history.h)
};

struct StoredRecord {
  std::string text;      // at most 200 kB; empty if no record exists
  std::string revision;  // opaque; differs whenever the text differs
};

class RecordStore {
 public:
  virtual ~RecordStore() = default;

  // Returns the store's display name, such as "h1:4222" or "StatefulSet shop/nats". Nodes that
  // share a store, such as the Pods of a StatefulSet, return the same name. No I/O.
  virtual std::string name() const = 0;

  // Returns the current document and its revision. Read-only.
  virtual base::Result<StoredRecord> read() = 0;

  // Atomically and durably replaces the document if it is still at `revision` (compare-and-swap).
  // An empty `text` deletes it. Returns the new revision, or nullopt on a conflict. After
  // ErrorCode::timeout, the write may or may not have been applied.
  virtual base::Result<std::optional<std::string>> replace(const std::string& revision,
                                                           const std::string& text) = 0;

  // Returns the fence that permits changes at this store's place only while the document contains
  // `mark`, or nullopt if changes cannot check that. No I/O.
  virtual std::optional<Fence> fence(const std::string& /*mark*/) const { return std::nullopt; }
};

}  // namespace platform
