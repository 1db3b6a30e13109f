// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "platform/executor.h"

#include <string>

// The checksums of the binaries that a host keeps. Each is in the file `sha256` beside its binary, so
// every machine and every later run finds it. These functions do nothing for a node that runs images.
namespace release {

extern const findings::Kind kKeptBinaryChanged;

// Records the checksum of the node's binary for `version`, which natsctl has just put there or
// verified. If `sha256` is already the recorded one, the binary is not read again.
base::Result<void> record_checksum(platform::Executor& executor,
                                   const plan::Node& node,
                                   const std::string& version,
                                   const std::string& sha256 = {});

// Records the checksum of a binary that has none, as an older natsctl has left it, if it reports `version`.
base::Result<void> record_missing_checksum(platform::Executor& executor,
                                           const plan::Node& node,
                                           const std::string& version);

// Call this before the binary is replaced, so that a crash cannot leave the checksum of another one.
base::Result<void> erase_checksum(platform::Executor& executor,
                                  const plan::Node& node,
                                  const std::string& version);

// Fails with ErrorCode::refused if the node's binary for `version` differs from its recorded checksum.
// A binary without one, as an older natsctl has left it, must report that version. Read-only.
base::Result<void> verify_kept_binary(platform::Executor& executor,
                                      const plan::Node& node,
                                      const std::string& version);

// Returns the finding for such a binary. Other checks report a host that cannot be read.
findings::Findings check_kept_binary(platform::Executor& executor,
                                     const plan::Node& node,
                                     const std::string& version);

}  // namespace release
