// SPDX-License-Identifier: Apache-2.0
#include "release/binary_version.h"

#include "base/digest.h"
#include "base/process.h"
#include "base/text.h"

#include <fstream>

#include <elf.h>
#include <fmt/core.h>

namespace release {

using base::Error;
using base::ErrorCode;
using base::Result;

std::string architecture_of(const std::filesystem::path& binary) {
  std::ifstream file(binary, std::ios::binary);
  Elf64_Ehdr header{};
  file.read(reinterpret_cast<char*>(&header), sizeof header);
  if (!file || std::string_view(reinterpret_cast<char*>(header.e_ident), SELFMAG) != ELFMAG)
    return {};
  switch (header.e_machine) {
    case EM_X86_64:
      return "amd64";
    case EM_AARCH64:
      return "arm64";
    case EM_ARM:
      return "arm";
    case EM_386:
      return "386";
    default:
      return {};
  }
}

Result<std::string> version_of(const std::filesystem::path& binary, const std::string& sha256) {
  if (!sha256.empty()) {
    const auto digest = TRY(base::sha256_of_file(binary));
    if (digest != sha256) {
      return Error(ErrorCode::refused,
                   fmt::format("the SHA-256 checksum of {} is {}, but release.sha256 is {}",
                               binary.string(),
                               digest,
                               sha256));
    }
  }

  const auto outcome = TRY(base::run_command({{binary.string(), "-v"}, std::chrono::seconds(10)}));
  const auto text = base::trim(outcome.output);
  const auto marker = text.rfind(": v");
  if (!outcome.ok() || marker == std::string_view::npos || text.contains('\n')) {
    return Error(
        ErrorCode::protocol,
        fmt::format(
            "`{} -v` exited with status {} and printed '{}'; expected 'nats-server: vX.Y.Z'",
            binary.string(),
            outcome.status,
            text.substr(0, 100)));
  }
  return std::string(text.substr(marker + 3));
}

}  // namespace release
