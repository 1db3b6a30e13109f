// SPDX-License-Identifier: Apache-2.0
#include "checks/host_checks.h"
#include "platform/audit.h"
#include "release/binary_version.h"

#include <fmt/core.h>

namespace checks {

findings::Findings check_binary(const Input& input) {
  const auto& release = input.plan.release;
  if (release.binary.empty()) return {};
  const auto version = release::version_of(release.binary, release.sha256);
  if (!version && version.error().code == base::ErrorCode::refused) {
    return {platform::kWrongRelease.at(
        "", version.error().what + ".", "Replace the file, or fix release.sha256.")};
  }
  if (!version) {
    return {platform::kWrongRelease.at(
        "",
        fmt::format("release.binary failed to run: {}.", version.error().what),
        "Point release.binary at a nats-server binary built for this host.")};
  }
  if (*version == release.version) return {};
  return {platform::kWrongRelease.at(
      "",
      fmt::format("release.binary is version {}, not {}.", *version, release.version),
      "Correct release.version or release.binary.")};
}

}  // namespace checks
