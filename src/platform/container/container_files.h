// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/container/container.h"
#include "platform/container/engine.h"
#include "platform/executor.h"
#include "platform/host/host_files.h"

#include <string>

namespace platform {

// The files in a container, which need not be running. They are read through the engine's archive
// API, and where that is not enough, through the container's mounts on `host`. The operations have the
// contracts of those in executor.h. `engine` and `host` must outlive this object.
class ContainerFiles {
 public:
  ContainerFiles(Engine& engine, Executor& host, Container container);

  base::Result<std::string> read(const plan::fs::path& file);
  base::Result<base::WallTime> change_time(const plan::fs::path& file);

  // Returns the same files on the engine's host. Fails if the container does not mount one of them.
  base::Result<std::vector<HostFile>> on_host(const Files& files,
                                              const plan::Node& node,
                                              const std::string& change) const;

 private:
  Engine& engine_;
  Executor& host_;
  Container container_;
};

}  // namespace platform
