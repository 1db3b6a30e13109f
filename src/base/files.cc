// SPDX-License-Identifier: Apache-2.0
#include "base/files.h"

#include "base/descriptor.h"
#include "base/text.h"
#include "base/text_file.h"

#include <cerrno>
#include <csignal>
#include <limits>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

namespace base {

namespace {

Error file_error(const fs::path& file, std::string_view operation) {
  const int reason = errno;
  const auto code = reason == ENOENT ? ErrorCode::not_found : ErrorCode::io;
  return {
      code,
      fmt::format(
          "{}: cannot {}: {}", file.string(), operation, std::generic_category().message(reason))};
}

// Rejects files that are neither regular nor devices, such as pipes. `descriptor` was opened with
// O_NONBLOCK, because opening a pipe without a writer would block.
Result<void> check_file_type(int descriptor, const fs::path& file) {
  struct stat file_status{};

  if (::fstat(descriptor, &file_status) != 0) return file_error(file, "get file status");
  // A directory is accepted here, but fails when it is read.
  if (S_ISREG(file_status.st_mode) || S_ISDIR(file_status.st_mode)) return {};
  const auto path = file.lexically_normal().string();
  if (!path.starts_with("/dev/") && !path.starts_with("/proc/"))
    return Error(ErrorCode::invalid, file.string() + ": not a regular file");
  ::fcntl(descriptor, F_SETFL, ::fcntl(descriptor, F_GETFL) & ~O_NONBLOCK);
  return {};
}

bool write_all(int descriptor, std::string_view text) {
  while (!text.empty()) {
    const auto written = ::write(descriptor, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return false;
    text.remove_prefix(static_cast<std::size_t>(written));
  }
  return true;
}

Result<void> sync_directory(const fs::path& directory) {
  const Descriptor descriptor(
      ::open(directory.empty() ? "." : directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!descriptor || ::fsync(*descriptor) != 0) return file_error(directory, "sync directory");
  return {};
}

fs::path temp_path(const fs::path& file) {
  return file.parent_path() / fmt::format(".{}.{}.new", file.filename().string(), ::getpid());
}

// Returns the PID in the name of a temporary file, see temp_path().
std::optional<pid_t> writer_pid(const fs::path& temp_file) {
  const auto name = temp_file.filename().string();
  const auto words = split(name, '.');  // "", the parts of the file name, the PID, "new"
  if (words.size() < 4 || !words.front().empty() || words.back() != "new") return std::nullopt;
  const auto pid = parse_int(words[words.size() - 2]);
  if (!pid || *pid <= 0 || *pid > std::numeric_limits<pid_t>::max()) return std::nullopt;
  return static_cast<pid_t>(*pid);
}

Result<void> write_temp_file(const fs::path& temp_file, std::string_view text, FileMode mode) {
  const auto bits = static_cast<mode_t>(mode);
  const Descriptor out(::open(temp_file.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, bits));
  if (!out) return file_error(temp_file, "create file");
  if (::fchmod(*out, bits) != 0 || !write_all(*out, text) || ::fsync(*out) != 0) {
    auto error = file_error(temp_file, "write file");
    ::unlink(temp_file.c_str());
    return error;
  }
  return {};
}

}  // namespace

Result<std::string> read_file(const fs::path& file) {
  return read_file_up_to(file, limits::kAnyFile);
}

Result<std::string> read_file_up_to(const fs::path& file, const limits::Limit& limit) {
  const Descriptor in(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!in) return file_error(file, "open file");
  TRY(check_file_type(*in, file));
  std::string text;
  if (struct stat status{}; ::fstat(*in, &status) == 0 && S_ISREG(status.st_mode)) {
    if (std::cmp_greater(status.st_size, limit.value)) return oversized_file_error(file, limit);
    text.reserve(static_cast<std::size_t>(status.st_size));
  }
  std::string buffer(64 * 1024, '\0');
  while (true) {
    const auto bytes_read = ::read(*in, buffer.data(), buffer.size());
    if (bytes_read < 0 && errno == EINTR) continue;
    if (bytes_read < 0) return file_error(file, "read file");
    if (bytes_read == 0) return text;
    if (text.size() + static_cast<std::size_t>(bytes_read) > limit.value)
      return oversized_file_error(file, limit);
    text.append(buffer, 0, static_cast<std::size_t>(bytes_read));
  }
}

Result<void> write_file(const fs::path& file, std::string_view text, FileMode mode) {
  remove_stale_files(file.parent_path());
  const auto temp_file = temp_path(file);
  TRY(write_temp_file(temp_file, text, mode));
  if (::rename(temp_file.c_str(), file.c_str()) != 0) {
    auto error = file_error(file, "replace file");
    ::unlink(temp_file.c_str());
    return error;
  }
  return sync_directory(file.parent_path());
}

Result<void> copy_file(const fs::path& from, const fs::path& to, FileMode mode) {
  const auto bytes = TRY(read_file(from));
  return write_file(to, bytes, mode);
}

void remove_stale_files(const fs::path& directory) {
  std::error_code failure;
  for (fs::directory_iterator at(directory.empty() ? "." : directory, failure), end;
       !failure && at != end;
       at.increment(failure)) {
    const auto writer = writer_pid(at->path());
    if (writer && ::kill(*writer, 0) != 0 && errno == ESRCH) ::unlink(at->path().c_str());
  }
}

Result<void> create_directory(const fs::path& directory) {
  std::error_code failure;
  fs::create_directories(directory, failure);
  if (failure) {
    return Error(
        ErrorCode::io,
        fmt::format("{}: cannot create directory: {}", directory.string(), failure.message()));
  }
  return {};
}

Result<std::uint64_t> free_space(const fs::path& path) {
  auto existing = fs::absolute(path);
  std::error_code failure;
  while (!fs::exists(existing, failure) && existing.has_relative_path())
    existing = existing.parent_path();
  const auto space = fs::space(existing, failure);
  if (failure) {
    return Error(
        ErrorCode::io,
        fmt::format("{}: cannot determine free disk space: {}", path.string(), failure.message()));
  }
  return space.available;
}

Result<AppendFile> AppendFile::open(const fs::path& file) {
  const int descriptor =
      ::open(file.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0600);
  if (descriptor < 0) return file_error(file, "open file for appending");
  AppendFile result(descriptor, file);
  TRY(check_file_type(descriptor, file));
  TRY(sync_directory(file.parent_path()));
  return result;
}

Result<void> AppendFile::append(std::string_view text, Sync sync) {
  struct stat before{};

  if (::fstat(*descriptor_, &before) != 0) return file_error(file_, "get file status");
  if (!write_all(*descriptor_, text) || (sync == Sync::yes && ::fdatasync(*descriptor_) != 0)) {
    auto error = file_error(file_, "append to file");
    if (::ftruncate(*descriptor_, before.st_size) != 0)
      return file_error(file_, "truncate file after a failed write");
    return error;
  }
  return {};
}

Result<FileLock> FileLock::take(const fs::path& file) {
  const int descriptor = ::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (descriptor < 0) return file_error(file, "open lock file");
  FileLock lock(descriptor);
  if (::flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) {
      return Error(ErrorCode::refused, fmt::format("{}: locked by another process", file.string()));
    }
    return file_error(file, "lock file");
  }
  return lock;
}

bool is_below(const fs::path& file, const fs::path& directory) {
  const auto rest = file.lexically_normal().lexically_relative(directory.lexically_normal());
  return !rest.empty() && *rest.begin() != "..";
}

std::string read_or_empty(const fs::path& file) {
  auto text = read_file(file);
  return text ? *std::move(text) : std::string();
}

}  // namespace base
