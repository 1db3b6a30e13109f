// SPDX-License-Identifier: Apache-2.0
#include "base/reserve.h"

#include "base/descriptor.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

namespace base {

Result<void> reserve_space(const fs::path& file, std::uint64_t bytes) {
  const auto failed = [&](int reason) {
    return Error(ErrorCode::io,
                 fmt::format("{}: cannot reserve {} KiB: {}; free up disk space",
                             file.string(),
                             bytes / 1024,
                             std::generic_category().message(reason)));
  };
  const Descriptor open_file(::open(file.c_str(), O_WRONLY | O_CLOEXEC | O_NOFOLLOW));

  struct stat now{};

  if (!open_file || ::fstat(*open_file, &now) != 0) return failed(errno);
  const auto size = static_cast<off_t>(bytes);
  if (::fallocate(*open_file, FALLOC_FL_KEEP_SIZE, now.st_size, size) == 0) return {};
  if (errno != EOPNOTSUPP) return failed(errno);
  if (TRY(free_space(file)) < bytes) return failed(ENOSPC);
  return {};
}

}  // namespace base
