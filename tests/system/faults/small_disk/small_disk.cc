// SPDX-License-Identifier: Apache-2.0
#include "tests/system/faults/small_disk/small_disk.h"

#include "base/descriptor.h"
#include "base/text.h"

#include <array>
#include <cerrno>

#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/mount.h>

namespace faults {

namespace {

using base::Error;
using base::ErrorCode;

constexpr const char* kFiller = "filler";

}  // namespace

base::Result<std::unique_ptr<SmallDisk>> SmallDisk::mount(const std::filesystem::path& directory,
                                                          std::uint64_t bytes) {
  std::error_code failed;
  std::filesystem::create_directories(directory, failed);
  const auto options = fmt::format("mode=755,size={}", bytes);
  // The second call keeps the mount out of other namespaces.
  if (::unshare(CLONE_NEWNS) != 0 ||
      ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0 ||
      ::mount("natsctl", directory.c_str(), "tmpfs", 0, options.c_str()) != 0) {
    return Error(
        ErrorCode::refused,
        fmt::format(
            "{}: cannot mount a small disk: {}", directory.string(), base::reason_of(errno)));
  }
  return std::unique_ptr<SmallDisk>(new SmallDisk(directory));
}

SmallDisk::~SmallDisk() {
  ::umount2(directory_.c_str(), MNT_DETACH);
}

base::Result<void> SmallDisk::fill() const {
  const base::Descriptor file(
      ::open((directory_ / kFiller).c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  const std::array<char, 512> some{};
  while (::write(file.get(), some.data(), some.size()) > 0) {
  }
  if (errno == ENOSPC) return {};
  return Error(
      ErrorCode::io,
      fmt::format("{}: cannot be filled: {}", directory_.string(), base::reason_of(errno)));
}

void SmallDisk::free_space() const {
  std::error_code failed;
  std::filesystem::remove(directory_ / kFiller, failed);
}

}  // namespace faults
