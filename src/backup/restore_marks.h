// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/restore_plan.h"
#include "base/files.h"

#include <string>

namespace backup {

// Remembers which streams this machine has begun to restore into a cluster, as an empty file for each.
// Nothing else tells the leftover of an interrupted restore from a stream that must not be touched.
// Thread-safe.
class RestoreMarks {
 public:
  RestoreMarks(fs::path directory, const plan::Plan& plan);

  // Keeps out a second restore, which would take the uploads of this one for leftovers.
  base::Result<base::FileLock> lock() const;

  bool has(const PlannedStream& stream) const;
  base::Result<void> add(const PlannedStream& stream) const;  // REQUIRES: lock()
  void remove(const PlannedStream& stream) const;

 private:
  fs::path file_of(const PlannedStream& stream) const;

  const fs::path directory_;
  std::string servers_;
};

}  // namespace backup
