// SPDX-License-Identifier: Apache-2.0
#include "checks/host_checks.h"
#include "findings/not_checked.h"
#include "platform/audit.h"
#include "platform/platform.h"
#include "release/binary_version.h"
#include "release/release_download.h"

#include <fmt/core.h>

namespace checks {

namespace {

// A binary that cannot run here is fine if it suits the hosts.
findings::Findings check_architecture(const Input& input, const std::string& built_for) {
  findings::Findings found;
  for (const auto* node : input.nodes) {
    const auto* host = input.host(node->name);
    if (!host || host->arch.starts_with(built_for) ||
        platform::traits_of(node->executor).uses_images)
      continue;
    found.push_back(platform::kWrongRelease.at(
        node->name,
        fmt::format("The binary is built for {}, but this host is {}.", built_for, host->arch),
        "Use a nats-server binary for this host."));
  }
  if (!found.empty()) return found;
  return {findings::kNotChecked.at("",
                                   "The binary cannot run on this machine, so its version is only "
                                   "verified after the first restart.")};
}

}  // namespace

findings::Findings check_binary(const Input& input) {
  const auto& release = input.plan.release;
  if (release.binary.empty()) return {};
  const auto version = release::version_of(release.binary, release.sha256);
  if (!version && version.error().code == base::ErrorCode::refused) {
    return {platform::kWrongRelease.at(
        "", version.error().what + ".", "Replace the file, or fix release.sha256.")};
  }
  const auto built_for = release::architecture_of(release.binary);
  if (!version && !release::this_platform().arch.starts_with(built_for))
    return check_architecture(input, built_for);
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
