// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include <sys/types.h>

// What one directory entry permits users other than the operator and root. See ownership.h.
namespace base {

struct Permissions {
  bool is_directory = false;
  bool is_symlink = false;
  bool is_sticky = false;
  bool is_volume = false;                  // the root of a mount, which belongs to root
  std::optional<gid_t> volume_group = {};  // the group that root has given the volume to
  std::string other_owner = {};            // "user 1001"; empty for the operator and root
  std::vector<std::string> writers = {};   // by the mode or an ACL: "group 100", "every user"
  bool is_closed = false;                  // a directory that nobody else may enter
};

// Returns nullopt if the entry is missing or out of reach. Does not follow a final symlink.
// `own_group` counts as a group without other members. Thread-safe.
std::optional<Permissions> read_permissions(const std::filesystem::path& path,
                                            std::optional<gid_t> own_group);

}  // namespace base
