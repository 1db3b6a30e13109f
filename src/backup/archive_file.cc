// SPDX-License-Identifier: Apache-2.0
#include "backup/archive_file.h"

#include "base/text.h"

#include <cerrno>
#include <vector>

#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>

namespace backup {

namespace {

using base::Result;

base::Error errno_error(const fs::path& file, std::string_view operation) {
  const int reason = errno;
  return {base::ErrorCode::io,
          fmt::format("{}: cannot {}: {}", file.string(), operation, base::reason_of(reason))};
}

}  // namespace

Result<void> create_private_directory(const fs::path& directory) {
  fs::path reached;
  for (const auto& part : directory) {
    reached /= part;
    if (::mkdir(reached.c_str(), S_IRWXU) != 0 && errno != EEXIST)
      return errno_error(reached, "create directory");
  }
  return {};
}

Result<ReadChunk> open_archive(const fs::path& file) {
  constexpr std::size_t kReadBytes = 256 * 1024;
  // Without O_NONBLOCK, opening a pipe would block.
  const auto in =
      std::make_shared<base::Descriptor>(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  struct stat status{};
  if (!*in || ::fstat(in->get(), &status) != 0) return errno_error(file, "open file");
  if (!S_ISREG(status.st_mode))
    return base::Error(base::ErrorCode::invalid, file.string() + ": not a regular file");
  return ReadChunk(
      [in, file, buffer = std::vector<char>(kReadBytes)]() mutable -> Result<std::span<char>> {
        const auto size = ::read(in->get(), buffer.data(), buffer.size());
        if (size < 0) return errno_error(file, "read file");
        return std::span(buffer).first(static_cast<std::size_t>(size));
      });
}

ArchiveWriter::ArchiveWriter(fs::path file)
    : file_(std::move(file)), unfinished_(file_.string() + ".part") {}

ArchiveWriter::~ArchiveWriter() {
  if (descriptor_) ::unlink(unfinished_.c_str());
}

Result<void> ArchiveWriter::open() {
  ::unlink(unfinished_.c_str());
  descriptor_.reset(::open(
      unfinished_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, S_IRUSR | S_IWUSR));
  if (!descriptor_) return errno_error(unfinished_, "create file");
  return {};
}

Result<void> ArchiveWriter::append(std::string_view bytes) {
  constexpr std::uint64_t kFlushBytes = 8 * 1024 * 1024;
  for (size_ += bytes.size(); !bytes.empty();) {
    const auto written = ::write(*descriptor_, bytes.data(), bytes.size());
    if (written < 0) return errno_error(unfinished_, "write file");
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  // Lets the disk work during the transfer. commit() reports any error.
  if (size_ >= flushed_ + kFlushBytes) {
    ::sync_file_range(*descriptor_, static_cast<off_t>(flushed_), 0, SYNC_FILE_RANGE_WRITE);
    flushed_ = size_;
  }
  return {};
}

Result<void> ArchiveWriter::truncate(std::uint64_t size) {
  if (::ftruncate(*descriptor_, static_cast<off_t>(size)) != 0)
    return errno_error(unfinished_, "truncate file");
  size_ = size;
  return {};
}

Result<void> ArchiveWriter::commit() {
  if (::fdatasync(*descriptor_) != 0) return errno_error(unfinished_, "write file");
  if (::rename(unfinished_.c_str(), file_.c_str()) != 0) return errno_error(file_, "replace file");
  descriptor_.reset();
  return {};
}

}  // namespace backup
