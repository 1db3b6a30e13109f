// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_files.h"

#include "base/files.h"
#include "base/text.h"
#include "platform/container/added_files.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kMaxLinks = 8;  // max number of symbolic links to follow, to detect cycles

struct FileOnHost {
  plan::fs::path path = {};  // on the host; empty unless the file is in a bind mount or volume
  bool is_read_only = false;
};

FileOnHost find_mounted(const Container& container, const plan::fs::path& file) {
  FileOnHost found;
  std::size_t longest = 0;  // the innermost mount hides the others
  for (const auto& mount : container.response["Mounts"].items()) {
    const plan::fs::path destination = mount["Destination"].text();
    if ((file != destination && !base::is_below(file, destination)) ||
        destination.native().size() < longest)
      continue;
    longest = destination.native().size();
    const plan::fs::path source = mount["Source"].text();
    found = {file == destination ? source : source / file.lexically_relative(destination),
             mount["RW"] == base::Json(false)};
    if (mount["Type"].text() != "bind" && mount["Type"].text() != "volume") found = {};
  }
  return found;
}

// Returns whether the mount at `inside` still shows the file `on_host`, according to the container's
// mountinfo. That has the file's current path within its file system. Source: proc_pid_mountinfo(5).
bool shows_file(const std::string& mountinfo,
                const std::string& inside,
                const std::string& on_host) {
  bool shows = false;
  for (const auto& line : base::split(mountinfo, '\n')) {
    const auto fields = base::split(line, ' ');
    if (fields.size() > 4 && fields[4] == inside)
      shows = on_host.ends_with(fields[3]) || fields[3].ends_with(on_host);
  }
  return shows;
}

bool is_mount_point(const Container& container, const std::string& path) {
  return std::ranges::any_of(container.response["Mounts"].items(), [&](const auto& mount) {
    return mount["Destination"].text() == path;
  });
}

// Podman sends an empty archive for a file whose owner has no ID in the container's user namespace.
// Observed with Podman 4.3.
bool has_unmapped_owner(const Container& container, const Error& read_error) {
  return read_error.code == ErrorCode::protocol &&
         container.response["HostConfig"]["UsernsMode"].text() == "private";
}

// Compose dates the files that it copies into a container just before it starts that.
bool was_copied_by_compose(const Container& container, const base::TarFile& file) {
  constexpr std::chrono::seconds kLongestStart(5);
  const auto started = base::parse_time(container.started_text);
  if (!started || !compose_of(container)) return false;
  const auto age = *started - base::WallTime(std::chrono::seconds(file.modified));
  return age > std::chrono::seconds(-1) && age < kLongestStart;  // an archive rounds to seconds
}

}  // namespace

Result<base::TarFile> read_container_file(Engine& engine,
                                          const Container& container,
                                          plan::fs::path file) {
  for (int links = 0; links <= kMaxLinks; ++links) {
    auto found = TRY(fetch_container_file(engine, container, file));
    if (found.link.empty()) return found;
    file = (file.parent_path() / found.link).lexically_normal();
  }
  return Error(ErrorCode::invalid, file.string() + ": too many symbolic links");
}

ContainerFiles::ContainerFiles(Engine& engine, Executor& host, Container container)
    : engine_(engine), host_(host), container_(std::move(container)) {}

Result<std::string> ContainerFiles::read(const plan::fs::path& file) {
  auto found = read_container_file(engine_, container_, file);
  if (found) return std::move(found->text);
  if (!has_unmapped_owner(container_, found.error()))
    return std::move(found).error().in(container_.name);

  // The host is only asked for a path that the container cannot redirect.
  const auto mounted = find_mounted(container_, file.lexically_normal());
  if (!mounted.path.empty() && (mounted.is_read_only || is_mount_point(container_, file.string())))
    return host_.read_file(mounted.path);
  return Error(
      ErrorCode::refused,
      fmt::format("{}: {}: Podman cannot read a file whose owner is outside the container's "
                  "user namespace; mount it read-only, or change its owner",
                  container_.name,
                  file.string()));
}

Result<std::vector<HostFile>> ContainerFiles::on_host(const Files& files,
                                                      const plan::Node& node,
                                                      const std::string& change) const {
  std::vector<HostFile> found;
  for (const auto& [file, text] : files) {
    const auto mounted = find_mounted(container_, file);
    if (mounted.path.empty())
      return Error(ErrorCode::refused, file.string() + " is not mounted into the container");
    found.push_back({mounted.path,
                     file,
                     text,
                     backup_path(node, change, file),
                     is_mount_point(container_, file.string()),
                     mounted.is_read_only});
  }
  return found;
}

std::vector<std::string> ContainerFiles::named_on_host(const FileChange& change,
                                                       const plan::fs::path& config,
                                                       const nats::Environment& variables) {
  bool is_config_read_only = true;
  const auto read_part = [&](const plan::fs::path& file) {
    is_config_read_only = is_config_read_only && find_mounted(container_, file).is_read_only;
    return read(file);
  };
  const auto text = read_part(config);
  if (!text || !nats::parse_config(*text, config, variables, read_part))
    is_config_read_only = false;

  std::vector<std::string> named;
  for (const auto& entry : change.files) {
    const auto& file = entry.first;
    const auto is_file = [&](const std::string& name) {
      return config.parent_path() / name == file;
    };
    if (is_config_read_only || file == config || is_mount_point(container_, file.string()) ||
        std::ranges::any_of(change.destinations, is_file))
      named.push_back(find_mounted(container_, file).path.string());
  }
  return named;
}

Result<base::WallTime> ContainerFiles::change_time(const plan::fs::path& file) {
  auto read = read_container_file(engine_, container_, file);
  if (!read && has_unmapped_owner(container_, read.error()) && is_mounted(container_, file))
    read = base::TarFile{file.string(), ""};
  const auto found = TRY(std::move(read));
  // The engine only reports the mtime, which can be preserved when a file is replaced.
  const Error unknown(ErrorCode::io,
                      file.string() + ": cannot determine when the file last changed");
  for (const auto& path : {file.string(), found.name}) {
    const auto mounted = find_mounted(container_, path).path;
    if (mounted.empty()) continue;
    auto time = host_.change_time(mounted);
    if (!time) return unknown;
    if (!is_mount_point(container_, path) || !container_.running ||
        time->time_since_epoch() <= base::nanoseconds(container_.started))
      return time;

    // A single-file mount keeps the old inode if the file is replaced, so a reload would not see
    // the new file.
    const auto mounts = host_.run({{"cat", fmt::format("/proc/{}/mountinfo", container_.pid)}});
    if (!mounts || !mounts->ok()) return unknown;
    return shows_file(mounts->output, path, mounted.string()) ? *time : base::WallTime::max();
  }

  const auto changed = TRY(fetch_changed_paths(engine_, container_));
  if ((changed.contains(file) || changed.contains(found.name)) &&
      !was_copied_by_compose(container_, found))
    return unknown;
  return base::WallTime();  // unchanged since the start
}

}  // namespace platform
