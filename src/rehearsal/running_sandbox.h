// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "rehearsal/jetstream_load.h"
#include "rehearsal/sandbox_directory.h"
#include "rehearsal/sandbox_plan.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>

namespace rehearsal {

inline constexpr std::uint64_t kDefaultDataLimit = 200'000'000;

// A running local copy of the cluster, which starts on the pre-upgrade versions. The destructor
// stops the servers and removes their files.
struct RunningSandbox {
  std::unique_ptr<SandboxDirectory> directory;
  Sandbox sandbox;
  std::unique_ptr<JetStreamLoad> load;  // nullptr if the cluster has no streams
};

struct SandboxOptions {
  // Size limit for the generated JetStream messages, in bytes before replication.
  std::uint64_t data_limit = kDefaultDataLimit;
  std::stop_token stop = {};
  std::function<void(const std::string& sentence)> report_progress = [](const std::string&) {};
};

// Starts a sandbox and blocks until its servers form a cluster and its streams are filled.
// Thread-safe.
base::Result<std::unique_ptr<RunningSandbox>> start_sandbox(const SandboxSource& source,
                                                            const SandboxOptions& options);

}  // namespace rehearsal
