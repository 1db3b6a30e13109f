// SPDX-License-Identifier: Apache-2.0
#include "base/ownership.h"

#include "base/environment.h"
#include "base/files.h"
#include "base/permissions.h"
#include "base/shell.h"

#include <fmt/format.h>
#include <sys/stat.h>

namespace base {

namespace {

using Right = OtherWriter::Right;

// Resolves a path as the kernel does, and collects the other writers on the way.
class PathWalk {
 public:
  explicit PathWalk(const fs::path& path) {
    std::error_code failure;
    follow(fs::absolute(path, failure));
  }

  void follow(const fs::path& path) {
    for (const auto& name : path) {
      if (!exists_) return;
      if (name == "/") levels_.clear();
      if (name == ".." && levels_.size() > 1) levels_.pop_back();
      if (name != ".." && name != "." && !name.empty()) enter(name);
    }
  }

  bool exists() const { return exists_; }

  // These require exists(). The path has no symlinks.
  const fs::path& path() const { return levels_.back().path; }

  bool is_directory() const { return levels_.back().is_directory; }

  std::vector<OtherWriter> take_writers() { return std::exchange(writers_, {}); }

 private:
  static constexpr int kMaxLinks = 40;  // Source: path_resolution(7)

  struct Level {
    fs::path path = {};
    bool is_directory = false;
    bool is_closed = false;  // this directory, or one above it
    std::optional<gid_t> volume_group = {};
    std::vector<std::string> creators = {};  // who else may add entries to a sticky directory
  };

  void enter(const fs::path& name) {
    const auto parent = levels_.empty() ? Level() : levels_.back();
    const auto path = parent.path / name;
    const auto found = read_permissions(path, parent.volume_group);
    exists_ = found.has_value();
    if (!found) return add(parent.creators, Right::may_create, path);
    if (!found->other_owner.empty()) add({found->other_owner}, Right::owns, path);
    if (found->is_symlink) {
      std::error_code failure;
      const auto destination = fs::read_symlink(path, failure);
      exists_ = !failure && ++links_ <= kMaxLinks;
      return follow(destination);
    }

    Level level{.path = path,
                .is_directory = found->is_directory,
                .is_closed = parent.is_closed || found->is_closed,
                .volume_group = found->is_volume ? found->volume_group : parent.volume_group};
    if (!level.is_closed && found->is_sticky) level.creators = found->writers;
    if (!level.is_closed && !found->is_sticky && !found->is_volume)
      add(found->writers, Right::may_write, path);
    levels_.push_back(std::move(level));
  }

  void add(const std::vector<std::string>& others, Right right, const fs::path& path) {
    for (const auto& who : others)
      writers_.push_back({who, right, path});
  }

  std::vector<Level> levels_;
  std::vector<OtherWriter> writers_;
  bool exists_ = true;
  int links_ = 0;
};

Error ownership_error(const OtherWriter& writer) {
  const auto remedy = writer.right == Right::owns
                          ? std::string("use a directory of your own")
                          : "if nobody has tampered with it, run " +
                                shell_line({"chmod", "go-w", writer.path.string()});
  return {ErrorCode::invalid,
          fmt::format("{}, who could make natsctl run any command; {}", writer.text(), remedy)};
}

Result<void> check_own_entry(PathWalk walk, const std::set<std::string>& tolerated, int depth) {
  for (const auto& writer : walk.take_writers()) {
    const bool owns_entry =
        writer.right == Right::owns && walk.exists() && writer.path == walk.path();
    if (owns_entry || (writer.right != Right::may_create && !tolerated.contains(writer.who)))
      return ownership_error(writer);
  }
  if (depth == 0 || !walk.exists() || !walk.is_directory()) return {};

  std::error_code failure;
  for (fs::directory_iterator at(walk.path(), failure), end; !failure && at != end;
       at.increment(failure)) {
    auto entry = walk;
    entry.follow(at->path().filename());
    // The entries behind a symlink are not this directory's, and may lead back to it.
    TRY(check_own_entry(std::move(entry), tolerated, at->is_symlink(failure) ? 0 : depth - 1));
  }
  return {};
}

Result<void> create_unshared_directories(const fs::path& directory) {
  constexpr mode_t kMode = 0755;
  std::error_code failure;
  if (directory.empty() || fs::is_directory(directory, failure)) return {};
  if (directory.has_relative_path()) TRY(create_unshared_directories(directory.parent_path()));
  ::mkdir(directory.c_str(), kMode);
  return base::create_directory(directory);  // reports the failure, if any
}

}  // namespace

std::string OtherWriter::text() const {
  if (right == Right::owns) return fmt::format("{} belongs to {}", path.string(), who);
  if (right == Right::may_write) return fmt::format("{} is writable by {}", path.string(), who);
  return fmt::format("{} is gone, and can be created by {}", path.string(), who);
}

std::vector<OtherWriter> find_other_writers(const fs::path& path) {
  return PathWalk(path).take_writers();
}

std::set<std::string> writers_of_workplace() {
  std::error_code failure;
  std::set<std::string> writers;
  for (const auto& directory :
       {fs::current_path(failure), fs::path(environment_variable("HOME"))}) {
    if (!directory.is_absolute()) continue;
    for (const auto& writer : find_other_writers(directory)) {
      if (writer.right != Right::may_create) writers.insert(writer.who);
    }
  }
  return writers;
}

Result<void> check_own_directory(const fs::path& directory, int depth) {
  return check_own_entry(PathWalk(directory), writers_of_workplace(), depth);
}

Result<void> create_own_directory(const fs::path& directory) {
  TRY(check_own_directory(directory, 0));
  TRY(create_unshared_directories(directory));
  return check_own_directory(directory, 0);
}

}  // namespace base
