// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"
#include "platform/executor.h"
#include "platform/host/host_files.h"

#include <string>

namespace platform {

// Reads files from a running or stopped container. Uses the engine's archive API where possible,
// and otherwise the container's mounts on `host`. The methods follow the HostAccess contracts.
// `engine` and `host` must outlive this object.
class ContainerFiles {
 public:
  ContainerFiles(Engine& engine, Executor& host, Container container);

  base::Result<std::string> read(const plan::fs::path& file);
  base::Result<base::WallTime> change_time(const plan::fs::path& file);

  // Maps container paths to the corresponding files on the engine's host. Fails if any file is not
  // on a mount.
  base::Result<std::vector<HostFile>> on_host(const Files& files,
                                              const plan::Node& node,
                                              const std::string& change) const;

 private:
  Engine& engine_;
  Executor& host_;
  Container container_;
};

}  // namespace platform
