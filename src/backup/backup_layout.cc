// SPDX-License-Identifier: Apache-2.0
#include "backup/backup_layout.h"

#include "backup/archive_file.h"
#include "base/file_name.h"
#include "base/shell.h"
#include "base/text.h"

#include <algorithm>
#include <cerrno>

#include <fmt/core.h>
#include <sys/stat.h>

namespace backup {

namespace {

using base::Error;
using base::ErrorCode;

constexpr std::size_t kMaxLayoutDepth = 3;

bool has_file(const fs::path& directory, const char* name) {
  std::error_code failure;
  return fs::exists(directory / name, failure);
}

std::vector<fs::path> list_directories(const fs::path& parent) {
  std::vector<fs::path> directories;
  std::error_code failure;
  for (fs::directory_iterator at(parent, failure), end; !failure && at != end;
       at.increment(failure)) {
    if (std::error_code unreadable; at->is_directory(unreadable)) directories.push_back(at->path());
  }
  std::ranges::sort(directories);
  return directories;
}

// Reverses base::to_file_name(), except for a name that it has shortened.
std::string from_file_name(std::string_view file) {
  std::string name;
  while (!file.empty()) {
    const auto escaped = base::url_escape_at(file);
    name += escaped.value_or(file.front());
    file.remove_prefix(escaped ? 3 : 1);
  }
  return name;
}

// `names`: those of the directories between the root and `directory`, including the latter.
UnlistedStream describe_directory(const fs::path& directory, std::vector<std::string> names) {
  names.insert(names.begin(), kMaxLayoutDepth - names.size(), "");
  const auto text = read_json_text(directory / kDescriptionFile);
  const auto parsed = base::Json::parse(text ? *text : "");
  const auto description = parsed ? *parsed : base::Json();
  return {.id = {.domain = names[0],
                 .account = names[1],
                 .name = description["config"]["name"].text(names[2])},
          .directory = directory,
          .bytes = description["state"]["bytes"].unsigned_integer()};
}

void collect_streams(const fs::path& directory,
                     const std::vector<std::string>& names,
                     std::vector<UnlistedStream>& found) {
  if (has_file(directory, kDescriptionFile) || has_file(directory, kArchiveFile)) {
    found.push_back(describe_directory(directory, names));
    return;
  }
  if (names.size() == kMaxLayoutDepth) return;
  for (const auto& child : list_directories(directory)) {
    auto longer = names;
    longer.push_back(from_file_name(child.filename().string()));
    collect_streams(child, longer, found);
  }
}

}  // namespace

fs::path find_archive(const fs::path& directory) {
  constexpr const char* kNewerName = "stream.arc.s2";
  const bool has_newer_name = !has_file(directory, kArchiveFile) && has_file(directory, kNewerName);
  return directory / (has_newer_name ? kNewerName : kArchiveFile);
}

std::vector<fs::path> find_backups(const fs::path& parent) {
  auto backups = list_directories(parent);
  std::erase_if(backups, [](const auto& directory) { return !has_file(directory, kManifestFile); });
  std::ranges::reverse(backups);
  return backups;
}

base::Result<fs::path> create_backup_directory(const fs::path& parent,
                                               const std::string& cluster,
                                               base::WallTime now) {
  TRY(create_private_directory(parent));
  for (;; now += std::chrono::seconds(1)) {
    auto time = base::format_time(now).substr(0, std::size("2026-11-23T07:15:30") - 1);
    std::erase_if(time, [](char letter) { return letter == '-' || letter == ':'; });
    auto root = parent / (base::replace_all(time, "T", "-") + "-" + base::to_file_name(cluster));
    if (::mkdir(root.c_str(), S_IRWXU) == 0) return root;
    if (const int reason = errno; reason != EEXIST)
      return Error(ErrorCode::io, "cannot create directory: " + base::reason_of(reason))
          .in(root.string());
  }
}

base::Result<std::vector<UnlistedStream>> find_unlisted_streams(const fs::path& root) {
  const auto refuse = [&](const std::string& why) {
    return Error(ErrorCode::invalid, why).in(root.string());
  };
  if (const auto backups = find_backups(root); !backups.empty())
    return refuse("this directory holds backups; pass one of them, such as the newest: " +
                  base::shell_word(backups.front().string()));
  std::error_code failure;
  auto above = fs::canonical(root, failure);
  if (failure) return refuse(base::reason_of(failure.value()));
  for (std::size_t depth = 0; depth < kMaxLayoutDepth; ++depth) {
    above = above.parent_path();
    if (read_manifest(above))
      return refuse(fmt::format("this is a part of a backup; pass {}, and select with --streams",
                                base::shell_word(above.string())));
  }

  std::vector<UnlistedStream> found;
  collect_streams(root, {}, found);
  if (found.empty())
    return refuse("this is not a backup: it has neither a manifest.json nor a backup.json");
  return found;
}

}  // namespace backup
