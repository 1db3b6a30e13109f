// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"

#include <filesystem>
#include <set>
#include <string>
#include <vector>

// Finds out who, besides the operator, can decide what a path leads to. The operator is natsctl's
// user, and the user behind sudo. root is trusted too. These permissions let in nobody else:
//
// - those of a group without other members, as with umask 002
// - those below a directory that others cannot enter
// - those of a sticky directory such as /tmp, for the entries that exist
// - those of a volume that root has mounted, and of its group, as with a Pod's fsGroup
//
// Thread-safe.
namespace base {

struct OtherWriter {
  enum class Right { owns, may_write, may_create };

  std::string who;  // "user 1001", "group 100" or "every user"
  Right right = Right::owns;
  std::filesystem::path path;  // the file, a directory above it, or a symlink on the way

  std::string text() const;  // "/var/tmp/job belongs to user 1001"
};

// Follows the path and its symlinks from the root, and returns the other writers in that order. For
// a path that does not exist, these include whoever may create it.
std::vector<OtherWriter> find_other_writers(const std::filesystem::path& path);

// Returns the other writers of the working directory and of $HOME. The operator has chosen to work
// among them, as in the checkout of a CI job.
std::set<std::string> writers_of_workplace();

inline constexpr int kWholeTree = 32;

// Fails with ErrorCode::invalid and a remedy unless the operator owns the directory and `depth`
// levels of its entries, and nobody else can replace them. writers_of_workplace() may have write
// permission, and may own the directories above. A directory that does not exist passes.
Result<void> check_own_directory(const std::filesystem::path& directory, int depth);

// Creates the directory and its missing parents without write permission for anyone else, whatever
// the umask is. Then checks it, without its entries, because another user may have been faster.
Result<void> create_own_directory(const std::filesystem::path& directory);

}  // namespace base
