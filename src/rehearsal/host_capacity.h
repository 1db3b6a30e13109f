// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "rehearsal/releases.h"

#include <cstdint>
#include <filesystem>

namespace rehearsal {

struct SandboxSize {
  std::uint64_t servers = 0;
  std::uint64_t clients = 0;
  std::uint64_t binary_bytes = 0;  // both releases of all servers
  std::uint64_t data_bytes = 0;    // JetStream messages, without replicas
};

SandboxSize sandbox_size(const Releases& releases, std::uint64_t clients, std::uint64_t data_bytes);

struct HostCapacity {
  std::filesystem::path directory;  // of sandboxes
  std::uint64_t free_bytes = 0;     // of its disk
  std::uint64_t memory_bytes = 0;   // available, within the limit of natsctl's control group
  std::uint64_t open_files = 0;     // limit of this process
};

// Also raises this process's limit of open files as far as permitted.
base::Result<HostCapacity> read_host_capacity(const std::filesystem::path& directory);

// Returns how many sandboxes fit at the same time. If none does, ErrorCode::refused with the
// amounts and the remedy. Pure.
base::Result<std::uint64_t> sandboxes_that_fit(const SandboxSize& size, const HostCapacity& host);

// Checks that this host can run a binary. ErrorCode::invalid if it is for another CPU architecture.
base::Result<void> check_architecture(const std::filesystem::path& binary);

}  // namespace rehearsal
