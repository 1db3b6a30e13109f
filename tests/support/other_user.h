// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

namespace support {

// Neither of these is in /etc/passwd or /etc/group.
inline constexpr uid_t kOtherUser = 47991;
inline constexpr gid_t kOtherGroup = 47992;

inline constexpr const char* kNeedsRoot = "only root may give a file to another user";

// Does not follow a symlink. Requires root.
inline void give_away(const std::filesystem::path& path,
                      uid_t user = kOtherUser,
                      gid_t group = kOtherGroup) {
  REQUIRE(::lchown(path.c_str(), user, group) == 0);
}

inline void set_mode(const std::filesystem::path& path, mode_t mode) {
  REQUIRE(::chmod(path.c_str(), mode) == 0);
}

inline std::filesystem::path make_directory(const std::filesystem::path& path, mode_t mode) {
  std::filesystem::create_directory(path);
  set_mode(path, mode);
  return path;
}

}  // namespace support
