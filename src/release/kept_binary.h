// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "findings/finding.h"
#include "platform/executor.h"

#include <string>

// Verifies the binaries that a host keeps. Staging and adopting record a binary's checksum in the
// file `sha256` beside it, so every machine and every later run finds it. These functions do nothing
// for a node that runs images.
namespace release {

extern const findings::Kind kKeptBinaryChanged;

// Returns where the executor.dir `directory` keeps the binary of `version`.
plan::fs::path kept_binary_file(const plan::fs::path& directory, const std::string& version);

// Returns the recorded checksum, as "sha256:5f0c…", or an empty string if there is none.
base::Result<std::string> read_kept_checksum(platform::Executor& executor,
                                             const plan::Node& node,
                                             const std::string& version);

// Returns whether the Debian package that contains the binary is kept beside it.
bool is_kept_with_package(platform::Executor& executor,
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
