// SPDX-License-Identifier: Apache-2.0
#include "manifests/live_cluster.h"

#include "base/text_file.h"
#include "manifests/server_setup.h"
#include "platform/kubernetes/kubectl.h"

#include <memory>

namespace manifests {

platform::GetSource source_reader(const plan::Plan& plan) {
  const auto kubectl = std::make_shared<platform::Kubectl>(plan.nodes.front().executor);
  return [kubectl](const platform::ConfigSource& source) {
    return kubectl->get(source.kind, source.name, platform::Age::recent);
  };
}

base::Result<Workload> fetch_workload(const plan::Plan& plan) {
  const auto& node = plan.nodes.front();
  const auto set = TRY(platform::Kubectl(node.executor)
                           .get("statefulset", platform::stateful_set_of(node.executor.pod)));
  auto workload = TRY(read_workload(set, node.executor.container, source_reader(plan)));
  auto setup = read_server_setup(workload, node, nullptr);
  workload.outlines = std::move(setup.outlines);
  workload.password_origins = std::move(setup.password_origins);
  return workload;
}

std::optional<std::vector<std::string>> config_test_in_pod(const plan::Plan& plan) {
  const auto& spec = plan.nodes.front().executor;
  platform::Kubectl kubectl(spec);
  const auto is_allowed = kubectl.is_allowed({"create", "pods/exec", spec.pod});
  if (!is_allowed || !*is_allowed) return std::nullopt;
  std::vector<std::string> words = {"exec", "-i", spec.pod, "-c", spec.container, "--"};
  words.insert(words.end(), {"nats-server", "-t", "-c", base::kStandardInput});
  const auto argv = kubectl.command_line(words);
  return argv ? std::optional(*argv) : std::nullopt;
}

}  // namespace manifests
