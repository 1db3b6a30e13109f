// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <filesystem>
#include <optional>
#include <string>

namespace run {

// The natsctl process that holds a state lock.
struct LockHolder {
  std::string description;  // "natsctl upgrade, process 4711"
  std::string run;          // the run being executed; empty if not known yet
};

// An exclusive lock on a file that names its holder. The kernel releases it when the process exits.
// Unlike base::FileLock, it can be inspected without taking it, so that a command that only looks at
// a run cannot keep another one from starting.
class StateLock {
 public:
  // If the lock is held, fails with ErrorCode::refused and the description of its holder.
  static base::Result<StateLock> take(const std::filesystem::path& file, const LockHolder& holder);

  // Returns nullopt if the lock is free.
  static std::optional<LockHolder> holder_of(const std::filesystem::path& file);

  // The holder calls this once its run ID is known.
  base::Result<void> name_holder(const LockHolder& holder) const;

 private:
  explicit StateLock(base::Descriptor file) : file_(std::move(file)) {}

  base::Descriptor file_;
};

}  // namespace run
