// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

// Crash-safe file operations. Error messages include the path and the reason. All files are opened
// close-on-exec, so that servers started by natsctl do not inherit file locks.
namespace base {

namespace fs = std::filesystem;

enum class FileMode { shared = 0644, secret = 0600, executable = 0755 };

Result<std::string> read_file(const fs::path& file);  // regular files, and files in /dev and /proc

// Like read_file(), but returns an empty string on any error.
std::string read_or_empty(const fs::path& file);

// Returns whether `file` equals `directory` or is inside it. Does not access the file system.
bool is_below(const fs::path& file, const fs::path& directory);

// Replaces the file atomically and durably: writes a temporary file in the same directory, syncs
// it, renames it and syncs the directory. After a crash or power failure the file holds either the
// old or the new text. Also removes temporary files that terminated processes left in the
// directory.
Result<void> write_file(const fs::path& file,
                        std::string_view text,
                        FileMode mode = FileMode::shared);

// Copies a binary to `to` with the same guarantees as write_file().
Result<void> copy_file(const fs::path& from, const fs::path& to, FileMode mode);

// Removes temporary files left behind by processes that exited in the middle of write_file().
void remove_stale_files(const fs::path& directory);

Result<void> create_directory(const fs::path& directory);

// Returns the free space, in bytes, on the file system that holds `path` or its nearest existing
// parent.
Result<std::uint64_t> free_space(const fs::path& path);

// An append-only file.
class AppendFile {
 public:
  static Result<AppendFile> open(const fs::path& file);

  enum class Sync { yes, no };

  // With Sync::yes, returns after the data is on disk (fdatasync). On failure, truncates the file to
  // its previous size, so that no partial line remains.
  Result<void> append(std::string_view text, Sync sync = Sync::yes);

 private:
  AppendFile(int descriptor, fs::path file) : descriptor_(descriptor), file_(std::move(file)) {}

  Descriptor descriptor_;
  fs::path file_;
};

// An exclusive lock between processes. The kernel releases it when the owning process exits.
class FileLock {
 public:
  // Returns ErrorCode::refused if another process holds the lock.
  static Result<FileLock> take(const fs::path& file);

 private:
  explicit FileLock(int descriptor) : descriptor_(descriptor) {}

  Descriptor descriptor_;
};

}  // namespace base
