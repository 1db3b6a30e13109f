// SPDX-License-Identifier: Apache-2.0
#include "platform/container/container_files.h"

#include "base/files.h"
#include "base/tar.h"
#include "base/text.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr int kMaxLinks = 8;  // max number of symbolic links to follow, to detect cycles

std::string archive_path(const Container& container, const plan::fs::path& file) {
  return "/containers/" + container.id + "/archive?path=" + base::url_encode(file.string());
}

Result<base::TarFile> read_archived_file(Engine& engine,
                                         const Container& container,
                                         plan::fs::path file) {
  for (int links = 0; links <= kMaxLinks; ++links) {
    const auto archive = TRY(engine.request({.path = archive_path(container, file)}));
    auto found = base::read_tar(archive);
    if (!found) return std::move(found).error().in(file.string());
    found->name = file.string();
    if (found->link.empty()) return found;
    file = (file.parent_path() / found->link).lexically_normal();
  }
  return Error(ErrorCode::invalid, file.string() + ": too many symbolic links");
}

// Returns the host path of a container file in a bind mount or volume, or an empty path otherwise.
plan::fs::path host_path(const Container& container, const plan::fs::path& file) {
  plan::fs::path found;
  std::size_t longest = 0;  // the innermost mount hides the others
  for (const auto& mount : container.response["Mounts"].items()) {
    const plan::fs::path destination = mount["Destination"].text();
    if ((file != destination && !base::is_below(file, destination)) ||
        destination.native().size() < longest)
      continue;
    longest = destination.native().size();
    const plan::fs::path source = mount["Source"].text();
    found = file == destination ? source : source / file.lexically_relative(destination);
    if (mount["Type"].text() != "bind" && mount["Type"].text() != "volume") found.clear();
  }
  return found;
}

bool is_mount_point(const Container& container, const std::string& path) {
  return std::ranges::any_of(container.response["Mounts"].items(), [&](const auto& mount) {
    return mount["Destination"].text() == path;
  });
}

}  // namespace

ContainerFiles::ContainerFiles(Engine& engine, Executor& host, Container container)
    : engine_(engine), host_(host), container_(std::move(container)) {}

Result<std::string> ContainerFiles::read(const plan::fs::path& file) {
  auto found = read_archived_file(engine_, container_, file);
  if (!found) return std::move(found).error().in(container_.name);
  return std::move(found->text);
}

Result<std::vector<HostFile>> ContainerFiles::on_host(const Files& files,
                                                      const plan::Node& node,
                                                      const std::string& change) const {
  std::vector<HostFile> found;
  for (const auto& [file, text] : files) {
    const auto mounted = host_path(container_, file);
    if (mounted.empty())
      return Error(ErrorCode::refused, file.string() + " is not mounted into the container");
    found.push_back({mounted,
                     text,
                     backup_path(node, change, file),
                     is_mount_point(container_, file.string())});
  }
  return found;
}

Result<base::WallTime> ContainerFiles::change_time(const plan::fs::path& file) {
  const auto found = TRY(read_archived_file(engine_, container_, file));
  // The engine only reports the mtime, which can be preserved when a file is replaced.
  const Error unknown(ErrorCode::io,
                      file.string() + ": cannot determine when the file last changed");
  for (const auto& path : {file.string(), found.name}) {
    const auto mounted = host_path(container_, path);
    if (mounted.empty()) continue;
    auto time = host_.change_time(mounted);
    if (!time) return unknown;
    if (!is_mount_point(container_, path) || !container_.running ||
        time->time_since_epoch() <= base::nanoseconds(container_.started))
      return time;

    // A single-file mount keeps the old inode if the file is replaced, so a reload would not see
    // the new file.
    const auto inside = fmt::format("/proc/{}/root{}", container_.pid, path);
    const auto is_same = host_.run({{"test", mounted.string(), "-ef", inside}});
    return is_same && is_same->ok() ? time : unknown;
  }

  const auto changes = TRY(engine_.get(container_path(container_.name) + "/changes"));
  for (const auto& change : changes.items()) {
    if (change["Path"].text() == file.string() || change["Path"].text() == found.name)
      return unknown;
  }
  return base::WallTime();  // unchanged from the image
}

}  // namespace platform
