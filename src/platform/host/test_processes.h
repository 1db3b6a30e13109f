// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/test_servers.h"

#include <functional>

namespace platform {

// The binary of test servers that run as processes.
struct TestBinary {
  plan::fs::path path = {};  // on the host
  // Otherwise, writes the binary to a local file, from where it is uploaded.
  std::function<base::Result<void>(const plan::fs::path& to)> fetch = nullptr;
};

// Returns test servers that run as processes on the host of `spec`, with directories in /tmp and /dev/shm. They
// run as `identity` (see privileges.sh), or as nobody if that is root.
std::unique_ptr<TestServers> make_test_processes(const plan::ExecutorSpec& spec,
                                                 const std::string& identity,
                                                 TestBinary running,
                                                 TestBinary target);

}  // namespace platform
