// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <cstdint>
#include <filesystem>
#include <memory>

namespace faults {

// A small file system in memory, mounted at a directory. Only the calling thread and the processes
// that it starts see it, and it ends with them.
class SmallDisk {
 public:
  // ErrorCode::refused if this process may not mount.
  static base::Result<std::unique_ptr<SmallDisk>> mount(const std::filesystem::path& directory,
                                                        std::uint64_t bytes);
  ~SmallDisk();
  SmallDisk(const SmallDisk&) = delete;
  SmallDisk& operator=(const SmallDisk&) = delete;

  base::Result<void> fill() const;  // takes all free space
  void free_space() const;

 private:
  explicit SmallDisk(std::filesystem::path directory) : directory_(std::move(directory)) {}

  std::filesystem::path directory_;
};

}  // namespace faults
