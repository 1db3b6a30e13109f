// SPDX-License-Identifier: Apache-2.0
#include "platform/make_executor.h"

#include "base/files.h"
#include "platform/container/container_executor.h"
#include "platform/container/container_names.h"
#include "platform/host/host_executor.h"
#include "platform/host/process_executor.h"
#include "platform/kubernetes/kubernetes_executor.h"
#include "platform/kubernetes/temporary_pod_executor.h"

namespace platform {

std::unique_ptr<Executor> make_executor(const plan::Node& node) {
  const auto& spec = node.executor;
  if (spec.is_plain_process()) return std::make_unique<ProcessExecutor>(node);
  if (spec.is_container()) {
    add_container_name(spec);
    return std::make_unique<ContainerExecutor>(node, make_engine(spec), engine_host_executor(node));
  }
  if (spec.is_temporary_pod()) return std::make_unique<TemporaryPodExecutor>(node);
  if (spec.is_pod()) return std::make_unique<KubernetesExecutor>(node);
  return std::make_unique<HostExecutor>(
      node, spec.is_remote() ? net::ssh_transport(spec) : net::local_transport());
}

std::function<base::Result<std::string>(const plan::fs::path&)> reader_for(const plan::Node& node) {
  if (!node.executor.has_own_files()) return base::read_file;
  const std::shared_ptr<Executor> executor = make_executor(node);
  return [executor](const plan::fs::path& file) { return executor->read_file(file); };
}

}  // namespace platform
