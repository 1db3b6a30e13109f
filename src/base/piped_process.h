// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/descriptor.h"
#include "base/result.h"

#include <string>
#include <utility>
#include <vector>

namespace base {

// A command whose stdin and stdout are pipes.
struct PipedProcess {
  int pid = 0;                       // the caller must reap the process
  Descriptor input = Descriptor();   // the command's stdin
  Descriptor output = Descriptor();  // the command's stdout, non-blocking
};

// Starts a command in a new process group, with stderr redirected to the file descriptor `errors`.
// `environment` is added to the inherited environment variables.
Result<PipedProcess> start_piped(
    const std::vector<std::string>& argv,
    int errors,
    const std::vector<std::pair<std::string, std::string>>& environment = {});

}  // namespace base
