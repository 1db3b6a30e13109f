// SPDX-License-Identifier: Apache-2.0
#include "run/state_lock.h"

#include "base/files.h"
#include "base/text.h"

#include <cerrno>

#include <fcntl.h>

namespace run {

namespace {

struct flock whole_file_lock() {
  struct flock lock{};

  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  return lock;
}

base::Error lock_error(const std::string& what) {
  return {base::ErrorCode::io, what + ": " + base::reason_of(errno)};
}

}  // namespace

// The lock belongs to the open file, so closing another descriptor of it does not release the lock.
base::Result<StateLock> StateLock::take(const std::filesystem::path& file,
                                        const LockHolder& holder) {
  StateLock lock(base::Descriptor(::open(file.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)));
  if (!lock.file_) return lock_error(file.string() + ": cannot be opened");
  if (auto range = whole_file_lock(); ::fcntl(*lock.file_, F_OFD_SETLK, &range) != 0) {
    if (errno != EAGAIN && errno != EACCES) return lock_error(file.string() + ": cannot be locked");
    const auto other = holder_of(file).value_or(LockHolder()).description;
    return base::Error(base::ErrorCode::refused, other.empty() ? "another natsctl process" : other);
  }
  // A run must be resumable with a full disk. If the name cannot be written, remove the outdated one.
  if (!lock.name_holder(holder) && ::ftruncate(*lock.file_, 0) != 0)
    return lock_error(file.string() + ": cannot be written");
  return lock;
}

std::optional<LockHolder> StateLock::holder_of(const std::filesystem::path& file) {
  const base::Descriptor opened(::open(file.c_str(), O_RDONLY | O_CLOEXEC));
  auto range = whole_file_lock();
  if (!opened || ::fcntl(*opened, F_OFD_GETLK, &range) != 0 || range.l_type == F_UNLCK)
    return std::nullopt;
  auto lines = base::split(base::read_or_empty(file), '\n');
  lines.resize(2);
  return LockHolder{.description = lines[0], .run = lines[1]};
}

// Overwrites the file in place, which needs no disk space. Readers ignore what follows the two lines.
base::Result<void> StateLock::name_holder(const LockHolder& holder) const {
  const auto text = holder.description + "\n" + holder.run + "\n";
  if (::pwrite(*file_, text.data(), text.size(), 0) == std::ssize(text)) return {};
  return lock_error("the state lock cannot be written");
}

}  // namespace run
