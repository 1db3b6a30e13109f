// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "backup/archive_file.h"
#include "backup/open_backup.h"
#include "base/files.h"
#include "tests/project_paths.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

// `released` has backups of real servers in format 1: one of 2.10.27 and one of 2.15.4. Each has the
// stream SHOP/ORDERS with the messages 1 to 5 except 2, and its consumer READER, which has one replica
// and has acked the first.
namespace backup_fixtures {

inline constexpr const char* kTar = "1-tar";
inline constexpr const char* kMessages = "1-messages";

// A copy of a released backup, which a test may change.
struct Copy {
  explicit Copy(const std::string& name) {
    std::filesystem::copy(support::in_project("tests/unit/backup/released/" + name),
                          root,
                          std::filesystem::copy_options::recursive);
  }

  backup::OpenedBackup open() const {
    auto opened = backup::open_backup(root);
    REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().what));
    return *std::move(opened);
  }

  // Returns the decompressed archive.
  std::string plain() const {
    backup::ArchiveInput input(*backup::open_archive(archive));
    std::string text;
    while (!*input.is_at_end())
      text += *input.read_some(1000);
    return text;
  }

  support::TempDir dir;
  std::filesystem::path root = dir / "backup";
  std::filesystem::path archive = root / "SHOP/ORDERS/stream.tar.s2";
};

inline std::string compressed(std::string_view plain) {
  return std::string(backup::kS2Identifier) + backup::to_s2_frames(plain);
}

// Returns `bytes` in pieces of seven.
inline backup::ReadChunk in_pieces(std::string bytes) {
  return [all = std::move(bytes), at = std::size_t{0}]() mutable -> base::Result<std::span<char>> {
    const auto piece = std::span(all).subspan(at, std::min<std::size_t>(7, all.size() - at));
    at += piece.size();
    return piece;
  };
}

inline base::Result<backup::ArchiveContents> scan(backup::ReadChunk read_chunk,
                                                  const std::string& stream = "ORDERS") {
  backup::ArchiveInput input(std::move(read_chunk));
  return backup::scan_archive(input, {stream, {.messages = 4, .first_seq = 1, .last_seq = 5}});
}

template <class T>
std::string error_of(const base::Result<T>& result) {
  return result ? "" : result.error().what;
}

}  // namespace backup_fixtures
