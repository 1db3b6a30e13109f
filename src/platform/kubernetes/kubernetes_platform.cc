// SPDX-License-Identifier: Apache-2.0
// Servers in the Pods of a StatefulSet, and a temporary node in a Pod of its own.
#include "base/files.h"
#include "platform/audit.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/kubernetes_discovery.h"
#include "platform/kubernetes/kubernetes_executor.h"
#include "platform/kubernetes/kubernetes_runbook.h"
#include "platform/kubernetes/pod_place.h"
#include "platform/kubernetes/pod_tunnel.h"
#include "platform/kubernetes/temporary_pod_executor.h"
#include "platform/kubernetes/test_pod.h"
#include "platform/platform_table.h"
#include "platform/read_in_chunks.h"

namespace platform {

namespace {

Traits pod_traits(const plan::ExecutorSpec& spec) {
  return {.uses_images = true,
          .has_foreign_paths = true,
          .has_own_network = true,
          .has_ephemeral_address = true,
          .has_read_only_directory = spec.is_temporary_pod(),
          .is_supervised = true,
          .inherits_release = spec.is_temporary_pod(),
          .starts_from_template = !spec.is_temporary_pod(),
          .is_behind_service = true};
}

std::unique_ptr<Executor> make_pod_executor(const plan::Node& node) {
  if (node.executor.is_temporary_pod()) return std::make_unique<TemporaryPodExecutor>(node);
  return std::make_unique<KubernetesExecutor>(node);
}

findings::Finding pod_not_running(const plan::Node& node) {
  return kPlanMismatch.at(node.name,
                          "A server is responding, but the node's Pod is not running.",
                          "Check executor.pod and the node's addresses in the plan.");
}

// Finds the binary by name, not by PID, because the containers of the official Helm chart share a
// process namespace.
base::Result<void> copy_pod_binary(Executor& /*executor*/,
                                   const plan::Node& node,
                                   const RunningServer& /*server*/,
                                   const plan::fs::path& to) {
  const auto& spec = node.executor;
  const Kubectl kubectl(spec);
  const auto run = [&](const std::string& script) {
    return kubectl.exec(spec.pod, spec.container, {"sh", "-c", script});
  };
  const auto binary =
      TRY(read_in_chunks(run, "cat \"$(command -v nats-server || echo /nats-server)\""));
  return base::write_file(to, binary, base::FileMode::executable);
}

base::Result<std::unique_ptr<TestServers>> make_pod_test_servers(Executor& executor,
                                                                 const plan::Node& member,
                                                                 const TestReleases& releases) {
  const auto running = TRY(executor.facts()).running;
  if (!running) return base::Error(base::ErrorCode::not_found, member.name + " is not running");
  const auto target = TRY(executor.binary_path(releases.target)).string();
  return make_test_pod(
      member, running->image, target.substr(std::string_view(kImagePrefix).size()));
}

}  // namespace

Platform kubernetes_platform() {
  return {.types = {"kubernetes"},
          .traits = pod_traits,
          .make_executor = make_pod_executor,
          .make_runbook = make_kubernetes_runbook,
          .locate = locate_pod,
          .route = pod_route,
          .is_searched = [](const Search& search) { return !search.stateful_set.empty(); },
          .find_candidates = find_pods,
          .server_not_found = pod_not_running,
          .copy_binary = copy_pod_binary,
          .make_test_servers = make_pod_test_servers};
}

}  // namespace platform
