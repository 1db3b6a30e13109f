// SPDX-License-Identifier: Apache-2.0
#include "base/permissions.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/text.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <set>

#include <endian.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

namespace base {

namespace {

constexpr std::int64_t kUnknownId = -1;

std::int64_t parse_id(const std::string& text) {
  const auto id = parse_int(text);
  return id ? *id : kUnknownId;
}

bool is_operator_or_root(std::int64_t user) {
  return user != kUnknownId &&
         (user == 0 || user == ::geteuid() || user == parse_id(environment_variable("SUDO_UID")));
}

// Returns the lines of /etc/passwd or /etc/group. The static binary has no other user database.
std::vector<std::vector<std::string>> read_database(const char* file) {
  std::vector<std::vector<std::string>> entries;
  for (const auto& line : split(read_or_empty(file), '\n')) {
    if (auto fields = split(line, ':'); fields.size() >= 4) entries.push_back(std::move(fields));
  }
  return entries;
}

// Returns the users of each local group.
std::map<std::int64_t, std::set<std::int64_t>> read_group_members() {
  std::map<std::int64_t, std::set<std::int64_t>> members;
  std::map<std::string, std::int64_t> users;
  for (const auto& user : read_database("/etc/passwd")) {
    users[user[0]] = parse_id(user[2]);
    members[parse_id(user[3])].insert(users[user[0]]);
  }
  for (const auto& group : read_database("/etc/group")) {
    auto& of_group = members[parse_id(group[2])];
    for (const auto& name : split(group[3], ',')) {
      if (!name.empty()) of_group.insert(users.contains(name) ? users.at(name) : kUnknownId);
    }
  }
  return members;
}

// The members of a group from LDAP are unknown, so only natsctl's primary group passes.
bool is_private_group(gid_t group) {
  static const auto members = read_group_members();
  if (group == 0) return true;
  const auto found = members.find(group);
  if (found == members.end()) return group == ::getegid();
  return std::ranges::all_of(found->second, is_operator_or_root);
}

// Returns the entries of the ACL, or else the one that the group's bits stand for.
// Source: acl(5), and include/uapi/linux/posix_acl_xattr.h
std::vector<posix_acl_xattr_entry> read_acl(const fs::path& path) {
  constexpr auto kHeader = static_cast<ssize_t>(sizeof(posix_acl_xattr_header));
  std::array<char, 8192> bytes{};
  const auto size =
      ::lgetxattr(path.c_str(), "system.posix_acl_access", bytes.data(), bytes.size());
  if (size <= kHeader) return {{htole16(ACL_GROUP_OBJ), htole16(ACL_WRITE | ACL_EXECUTE), 0}};
  std::vector<posix_acl_xattr_entry> entries(static_cast<std::size_t>(size - kHeader) /
                                             sizeof(posix_acl_xattr_entry));
  std::memcpy(entries.data(), bytes.data() + kHeader, entries.size() * sizeof entries.front());
  return entries;
}

// Returns who else has `permission`, which is ACL_WRITE or ACL_EXECUTE.
std::vector<std::string> others_with(unsigned permission,
                                     const fs::path& path,
                                     const struct statx& status,
                                     std::optional<gid_t> own_group) {
  if ((status.stx_mode & permission) != 0) return {"every user"};
  // The group's bits limit all entries of an ACL.
  if ((status.stx_mode & (permission << 3U)) == 0) return {};
  std::vector<std::string> others;
  for (const auto& entry : read_acl(path)) {
    if ((le16toh(entry.e_perm) & permission) == 0) continue;
    const auto tag = le16toh(entry.e_tag);
    const auto id = tag == ACL_GROUP_OBJ ? status.stx_gid : le32toh(entry.e_id);
    if (tag == ACL_USER && !is_operator_or_root(id)) others.push_back(fmt::format("user {}", id));
    if ((tag == ACL_GROUP_OBJ || tag == ACL_GROUP) && id != own_group && !is_private_group(id))
      others.push_back(fmt::format("group {}", id));
  }
  return others;
}

bool read_status(const fs::path& path, struct statx& status) {
  return ::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &status) == 0;
}

// Before Linux 5.8, only the device reveals a mount.
bool is_mount_root(const fs::path& directory, const struct statx& status) {
  if ((status.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0)
    return (status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0;

  struct statx parent{};

  return read_status(directory / "..", parent) && (parent.stx_dev_major != status.stx_dev_major ||
                                                   parent.stx_dev_minor != status.stx_dev_minor);
}

}  // namespace

std::optional<Permissions> read_permissions(const fs::path& path, std::optional<gid_t> own_group) {
  struct statx status{};

  if (!read_status(path, status)) return std::nullopt;
  Permissions found{.is_directory = S_ISDIR(status.stx_mode),
                    .is_symlink = S_ISLNK(status.stx_mode)};
  if (!is_operator_or_root(status.stx_uid))
    found.other_owner = fmt::format("user {}", status.stx_uid);
  // Writing to a socket or a device does not change what it is.
  if (found.is_directory || S_ISREG(status.stx_mode))
    found.writers = others_with(ACL_WRITE, path, status, own_group);
  if (!found.is_directory) return found;

  found.is_sticky = (status.stx_mode & S_ISVTX) != 0;
  found.is_volume = status.stx_uid == 0 && is_mount_root(path, status);
  // Source: kubernetes.io/docs/tasks/configure-pod-container/security-context, fsGroup
  if (found.is_volume && (status.stx_mode & S_ISGID) != 0 && ::group_member(status.stx_gid) != 0)
    found.volume_group = status.stx_gid;
  found.is_closed =
      found.other_owner.empty() && others_with(ACL_EXECUTE, path, status, own_group).empty();
  return found;
}

}  // namespace base
