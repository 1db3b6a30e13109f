// SPDX-License-Identifier: Apache-2.0
#include "platform/server_binary.h"

#include "base/files.h"

#include <elf.h>

namespace platform {

namespace {

bool has_server_name(const std::filesystem::path& file) {
  const auto name = file.filename().string();
  return name.starts_with("nats-server") || name.starts_with("nats-broker");
}

}  // namespace

// Source: nats-server main.go, usageStr; seen with 2.9.10 to 2.15.4.
bool is_server_binary(const std::filesystem::path& name, std::string_view content) {
  return content.starts_with(ELFMAG) &&
         (has_server_name(name) || content.contains("\nUsage: nats-server [options"));
}

bool is_local_server_binary(const std::filesystem::path& file) {
  constexpr std::uintmax_t kMaxBytes = 64 * 1024 * 1024;  // twice a build with debug symbols
  std::error_code failure;
  return has_server_name(file) || (std::filesystem::file_size(file, failure) <= kMaxBytes &&
                                   is_server_binary(file, base::read_or_empty(file)));
}

}  // namespace platform
