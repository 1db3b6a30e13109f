// SPDX-License-Identifier: Apache-2.0
#include "platform/temp_node_neighbor.h"

#include "net/transport.h"
#include "platform/host/host_executor.h"

namespace platform {

const plan::Node* neighbor_of_temp_node(const plan::Plan& plan) {
  if (!plan.temp_node || plan.temp_node->node.executor.runs_image()) return nullptr;
  const auto& temp = *plan.temp_node;
  const plan::Node* neighbor = nullptr;
  for (const auto& node : plan.nodes) {
    const bool is_near =
        node.executor.host == temp.node.executor.host && !node.executor.runs_image();
    if (is_near && (!neighbor || node.name == temp.copy_from)) neighbor = &node;
  }
  return neighbor;
}

// A temporary Pod is a copy of the member's Pod. A plain process takes the user of its neighbor.
bool temp_node_runs_as(const plan::Plan& plan, const plan::Node& member) {
  const auto& executor = plan.temp_node->node.executor;
  return executor.is_temporary_pod() || (executor.service.empty() && executor.start.empty() &&
                                         neighbor_of_temp_node(plan) == &member);
}

base::Result<void> stage_binary_of_process(const plan::Node& node,
                                           const base::ProcessId& process,
                                           const std::string& version) {
  TRY(check_release_name(version));
  const auto& spec = node.executor;
  const auto transport = spec.is_remote() ? net::ssh_transport(spec) : net::local_transport();
  TRY(run_host_script(*transport,
                      spec,
                      {"keep",
                       std::to_string(process.pid),
                       std::to_string(process.start_ticks),
                       (spec.dir / "releases" / version / "nats-server").string(),
                       spec.dir.string(),
                       ""}));
  return {};
}

}  // namespace platform
