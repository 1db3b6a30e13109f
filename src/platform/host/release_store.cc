// SPDX-License-Identifier: Apache-2.0
#include "platform/host/release_store.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/proc.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Result;

constexpr const char* kReleases = "releases";

// A version is used as a directory name.
Result<void> check_version(const std::string& version) {
  const bool is_valid = !version.empty() && version.front() != '.' &&
                        version.find('/') == std::string::npos &&
                        version.find('\0') == std::string::npos;
  if (!is_valid) return Error(ErrorCode::invalid, fmt::format("invalid version '{}'", version));
  return {};
}

std::string linked_version(const fs::path& link) {
  std::error_code failed;
  return fs::read_symlink(link, failed).filename().string();
}

// Returns the binary in a release's directory. Skips temporary files (".NAME.PID.new", "*.part").
fs::path find_binary(const fs::path& directory) {
  std::error_code failed;
  for (fs::directory_iterator at(directory, failed), end; !failed && at != end;
       at.increment(failed)) {
    std::error_code unknown;
    const auto status = at->status(unknown);
    const bool is_executable = (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
    const auto name = at->path().filename().string();
    if (fs::is_regular_file(status) && is_executable && !name.starts_with('.') &&
        !name.ends_with(".part"))
      return at->path();
  }
  return {};
}

}  // namespace

Result<void> check_binary(const plan::Release& release) {
  if (!release.binary.empty()) return {};
  return Error(ErrorCode::not_found,
               fmt::format("release {}: its binary is not available; name it in release.binary",
                           release.version));
}

Result<void> create_shared_directory(const fs::path& directory) {
  std::error_code failed;
  if (directory.empty() || fs::is_directory(directory, failed)) return {};
  TRY(create_shared_directory(directory.parent_path()));
  TRY(base::create_directory(directory));
  fs::permissions(directory, fs::perms(0755), failed);
  return {};
}

// Compares digests, because the original file may no longer exist.
bool ReleaseStore::is_staged(const plan::Release& release) const {
  const auto existing = find_binary(dir_ / kReleases / release.version);
  if (release.sha256.empty() || existing.filename() != release.binary.filename()) return false;
  const auto digest = base::sha256_of_file(existing);
  return digest && *digest == release.sha256;
}

Result<void> ReleaseStore::stage(const plan::Release& release) const {
  TRY(check_version(release.version));
  TRY(check_binary(release));
  if (is_staged(release)) return {};
  const auto expected = TRY(base::sha256_of_file(release.binary));
  if (!release.sha256.empty() && expected != release.sha256) {
    return Error(
        ErrorCode::invalid,
        fmt::format(
            "{}: sha256 is {}, expected {}", release.binary.string(), expected, release.sha256));
  }
  const auto directory = dir_ / kReleases / release.version;
  const auto target = directory / release.binary.filename();
  if (const auto existing = find_binary(directory); !existing.empty()) {
    const auto digest = base::sha256_of_file(existing);
    if (existing == target && digest && *digest == expected) return {};
    if (active() == release.version) {
      return Error(ErrorCode::refused,
                   fmt::format("{} is already active and differs from {}",
                               existing.string(),
                               release.binary.string()));
    }
    std::error_code failed;
    fs::remove(existing, failed);
  }
  TRY(create_shared_directory(directory));
  TRY(base::copy_file(release.binary, target, base::FileMode::executable));
  const auto copied = TRY(base::sha256_of_file(target));
  if (copied != expected) {
    return Error(
        ErrorCode::io,
        fmt::format("{}: the copy differs from {}", target.string(), release.binary.string()));
  }
  return {};
}

Result<void> ReleaseStore::stage_running(int pid, const std::string& version) const {
  TRY(check_version(version));
  const auto directory = dir_ / kReleases / version;
  if (!find_binary(directory).empty()) return {};
  TRY(create_shared_directory(directory));
  const auto name = base::read_binary_path(pid).filename();
  return base::copy_binary(pid, directory / (name.empty() ? fs::path("nats-server") : name));
}

Result<void> ReleaseStore::activate(const std::string& version) const {
  TRY(program(version));
  const auto current = active();
  if (current == version) return {};
  if (!current.empty()) TRY(base::replace_link(dir_ / "previous", fs::path(kReleases) / current));
  return base::replace_link(dir_ / "current", fs::path(kReleases) / version);
}

Result<void> ReleaseStore::revert() const {
  const auto previous = linked_version(dir_ / "previous");
  if (previous.empty()) {
    return Error(ErrorCode::not_found, dir_.string() + ": there is no previous release");
  }
  TRY(program(previous));
  return base::replace_link(dir_ / "current", fs::path(kReleases) / previous);
}

std::string ReleaseStore::active() const {
  return linked_version(dir_ / "current");
}

std::vector<std::string> ReleaseStore::versions() const {
  std::vector<std::string> result;
  std::error_code failed;
  for (fs::directory_iterator at(dir_ / kReleases, failed), end; !failed && at != end;
       at.increment(failed)) {
    if (!find_binary(at->path()).empty()) result.push_back(at->path().filename().string());
  }
  std::sort(result.begin(), result.end());
  return result;
}

Result<fs::path> ReleaseStore::program(const std::string& version) const {
  TRY(check_version(version));
  auto found = find_binary(dir_ / kReleases / version);
  if (found.empty()) {
    return Error(ErrorCode::not_found,
                 fmt::format("{}: release {} is not staged", dir_.string(), version));
  }
  return found;
}

std::string ReleaseStore::release_of(const fs::path& program) const {
  std::error_code failed;
  const auto releases = fs::weakly_canonical(dir_ / kReleases, failed);
  const auto directory = program.parent_path();
  return directory.parent_path() == releases ? directory.filename().string() : std::string();
}

Result<void> ReleaseStore::remove() const {
  for (const auto* name : {"current", "previous", kReleases}) {
    std::error_code failed;
    fs::remove_all(dir_ / name, failed);
    if (failed)
      return Error(ErrorCode::io,
                   (dir_ / name).string() + ": cannot be removed: " + failed.message());
  }
  return {};
}

}  // namespace platform
