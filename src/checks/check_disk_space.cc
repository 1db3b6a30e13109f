// SPDX-License-Identifier: Apache-2.0
#include "base/units.h"
#include "checks/host_checks.h"
#include "platform/audit.h"
#include "platform/platform.h"

#include <cstdint>
#include <system_error>

#include <fmt/core.h>

namespace checks {

const findings::Kind kDiskFull(
    {.id = "disk-full",
     .severity = findings::Severity::error,
     .why = "The run would fail on a full disk, and a server disables JetStream on one.",
     .explanation =
         "executor.dir needs room for the old and the new binary, a copy in progress, and 64 MiB "
         "for the server's log. A JetStream store needs 16 MiB plus 1% of the stored data, because "
         "a server writes indexes and Raft logs at startup. The policy.jetstream.backup directory "
         "on this host needs the uncompressed size of the streams."});

namespace {

// For logs, config and journal, in addition to the binaries.
constexpr std::uint64_t kSpareBytes = 64 * 1024 * 1024;

// The old binary, the new one, and a copy in progress.
std::uint64_t required_bytes(const plan::Release& release) {
  std::error_code failed;
  const auto size = plan::fs::file_size(release.binary, failed);
  return (failed ? 0 : 3 * size) + kSpareBytes;
}

}  // namespace

findings::Finding directory_not_writable(const plan::Node& node) {
  return platform::kDirectoryUnusable.at(
      node.name,
      fmt::format("natsctl cannot write to {}.", node.executor.dir.parent_path().string()),
      node.executor.sudo
          ? "Set executor.dir to a directory on a writable file system."
          : "Use --sudo or `sudo: true`, or set executor.dir to a directory you own.");
}

findings::Findings check_disk_space(const Input& input) {
  findings::Findings found;
  for (const auto* node : input.nodes) {
    const auto* facts = input.host(node->name);
    if (!facts) continue;
    const auto& release = input.plan.release_of(*node);
    if (!facts->may_write) found.push_back(directory_not_writable(*node));
    if (platform::uses_pod_template(*node)) continue;  // Pods do not store binaries in executor.dir
    const auto required = required_bytes(release);
    if (facts->free_bytes >= required) continue;
    found.push_back(
        kDiskFull.at(node->name,
                     fmt::format("The disk holding executor.dir has only {} free.",
                                 base::format_bytes(facts->free_bytes)),
                     fmt::format("Make sure at least {} is free.", base::format_bytes(required))));
  }
  return found;
}

}  // namespace checks
