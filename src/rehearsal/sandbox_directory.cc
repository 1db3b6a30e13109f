// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/sandbox_directory.h"

#include "base/text.h"

#include <cerrno>
#include <cstdlib>
#include <system_error>

#include <fmt/format.h>

namespace rehearsal {

base::Result<std::unique_ptr<SandboxDirectory>> SandboxDirectory::create() {
  std::error_code failure;
  auto name = (std::filesystem::temp_directory_path(failure) / "natsctl-rehearsal-XXXXXX").string();
  if (failure) {
    return base::Error(base::ErrorCode::io,
                       fmt::format("TMPDIR: {}; set it to a directory for the sandbox",
                                   base::reason_of(failure.value())));
  }
  if (::mkdtemp(name.data()) == nullptr) {
    return base::Error(
        base::ErrorCode::io,
        fmt::format(
            "cannot create the sandbox directory {}: {}; set TMPDIR to a writable directory",
            name,
            base::reason_of(errno)));
  }
  return std::make_unique<SandboxDirectory>(name);
}

}  // namespace rehearsal
