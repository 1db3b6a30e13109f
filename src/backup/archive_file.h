// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive_input.h"
#include "base/descriptor.h"

#include <filesystem>

// The files of a backup on disk. Errors name the file.
namespace backup {

namespace fs = std::filesystem;

// Creates the directory and its missing parents, so that only the operator can enter them.
base::Result<void> create_private_directory(const fs::path& directory);

// Opens an archive for reading. Refuses anything but a regular file.
base::Result<ReadChunk> open_archive(const fs::path& file);

// Writes an archive that only the operator can read. The file gets its name in commit(), and is removed
// if that is not reached.
class ArchiveWriter {
 public:
  explicit ArchiveWriter(fs::path file);
  ~ArchiveWriter();
  ArchiveWriter(const ArchiveWriter&) = delete;
  ArchiveWriter& operator=(const ArchiveWriter&) = delete;

  base::Result<void> open();
  base::Result<void> append(std::string_view bytes);
  base::Result<void> truncate(std::uint64_t size);
  base::Result<void> commit();  // syncs the data, but not the directory

 private:
  const fs::path file_;
  const fs::path unfinished_;
  base::Descriptor descriptor_;
  std::uint64_t size_ = 0;
  std::uint64_t flushed_ = 0;
};

}  // namespace backup
