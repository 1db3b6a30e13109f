// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/tar.h"
#include "platform/container/container.h"
#include "platform/container/engine.h"
#include "platform/executor.h"
#include "platform/host/host_files.h"

#include <string>

namespace platform {

// Reads a file through the archive API, following symlinks. The result is named after their target.
base::Result<base::TarFile> read_container_file(Engine& engine,
                                                const Container& container,
                                                plan::fs::path file);

// Reads files from a running or stopped container. Uses the container runtime's archive API where
// possible, and otherwise reads mounted files directly from `host`. The methods behave like their
// HostAccess counterparts. `engine` and `host` must outlive this object.
class ContainerFiles {
 public:
  ContainerFiles(Engine& engine, Executor& host, Container container);

  base::Result<std::string> read(const plan::fs::path& file);
  base::Result<base::WallTime> change_time(const plan::fs::path& file);

  // Maps paths inside the container to the corresponding files on its host. Fails if any file is
  // not in a volume or bind mount.
  base::Result<std::vector<HostFile>> on_host(const Files& files,
                                              const plan::Node& node,
                                              const std::string& change) const;

  // Returns the host paths of those files of `change` that root may write, because the container has
  // no say in their names: the operator or the engine has named them, or the whole config is
  // mounted read-only.
  std::vector<std::string> named_on_host(const FileChange& change,
                                         const plan::fs::path& config,
                                         const nats::Environment& variables);

 private:
  Engine& engine_;
  Executor& host_;
  Container container_;
};

}  // namespace platform
