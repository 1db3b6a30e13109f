// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "platform/executor.h"

#include <filesystem>
#include <optional>
#include <string>

// DIR/server.json: the process that natsctl started or adopted for a node. Identifies a server that
// no longer listens, as in lame duck mode.
namespace platform {

inline constexpr const char* kRecord = "server.json";

struct ProcessRecord {
  base::ProcessId id;
  std::string release;  // version
};

// Returns nothing if the file does not exist. An unreadable file is an error.
base::Result<std::optional<ProcessRecord>> read_record(const std::filesystem::path& dir);

base::Result<void> write_record(const std::filesystem::path& dir, const ProcessRecord& record);

}  // namespace platform
