// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/restore_plan.h"
#include "base/files.h"

#include <string>

namespace backup {

// Remembers which streams this machine has begun to restore into a cluster. Each has a file with the
// time at which its upload began, which is emptied when the servers confirm that upload. Thread-safe.
class RestoreMarks {
 public:
  RestoreMarks(fs::path directory, const plan::Plan& plan);

  // Keeps out a second restore, which would take the uploads of this one for leftovers.
  base::Result<base::FileLock> lock() const;

  std::optional<EarlierAttempt> find(const PlannedStream& stream) const;

  // These require lock().
  base::Result<void> begin_upload(const PlannedStream& stream) const;
  void end_upload(const PlannedStream& stream) const;
  void remove(const PlannedStream& stream) const;

 private:
  fs::path file_of(const PlannedStream& stream) const;

  const fs::path directory_;
  std::string servers_;
};

}  // namespace backup
