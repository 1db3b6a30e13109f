// SPDX-License-Identifier: Apache-2.0
#include "base/searchable_directory.h"

#include "base/files.h"
#include "base/ownership.h"

namespace base {

Result<void> create_searchable_directory(const fs::path& directory) {
  std::error_code failure;
  if (directory.empty() || fs::is_directory(directory, failure)) return {};
  if (directory.has_relative_path()) TRY(create_searchable_directory(directory.parent_path()));
  TRY(create_own_directory(directory));
  fs::permissions(
      directory, fs::perms::group_exec | fs::perms::others_exec, fs::perm_options::add, failure);
  return {};
}

}  // namespace base
