// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/stateful_set_client.h"

#include <optional>
#include <string>

// Executor for servers in the Pods of a StatefulSet, such as that of the official Helm chart. Works
// through the user's kubectl (kubectl.h). A release is an image. The container's arguments, the
// config and the rest of the template are not changed.
//
//   stage     runs a temporary Pod on the Kubernetes node of the server's Pod, to check that the
//             image can be pulled there, fits the architecture and reports the release's version
//   activate  sets the image in the StatefulSet's template and its update strategy to OnDelete, in
//             a single patch that also records the previous strategy
//   signal    stops a server by deleting its Pod: the Pod's preStop hook starts lame duck mode, and
//             terminationGracePeriodSeconds limits it. In a Pod without such a hook, first sends
//             the signal with `nats-server --signal`. Before that, adds a finalizer to the Pod,
//             which keeps the terminated Pod, so that the StatefulSet does not recreate it
//   start     removes the finalizer and waits until the StatefulSet has recreated the Pod and its
//             server is running
//   revert    restores the previous image in the template; deleting the Pod again completes it
//
// All Pods of a StatefulSet share one template, which has the new release from the first
// activate(). If another node's Pod is deleted outside the run, for example when a Kubernetes node
// is drained, it is recreated with the new release, and the run reports drift. The previous update
// strategy is restored when the run releases its leases and every Pod matches the template. Until
// then the strategy stays OnDelete, because any other would continue the rollout without natsctl.
// All state is stored in the cluster, so a run can be resumed from another host: in annotations of
// the StatefulSet (pod.h) and in a Lease natsctl-POD. If a run is never resumed, a held Pod stays
// terminated until its finalizer is removed manually.
//
// DIR is on this host. It contains only files from write_file() and the output of stopped servers.
// Other paths refer to the Pod: they are read from the ConfigMap or Secret that is mounted there,
// else from the container.
//
// Source: kubernetes.io/docs/concepts/workloads/controllers/statefulset, …/pods/pod-lifecycle
namespace platform {

class KubernetesExecutor final : public Executor {
 public:
  explicit KubernetesExecutor(const plan::Node& node);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;  // as far as defined by the template
  base::Result<findings::Findings> audit(const ConfigSummary& config) override;
  base::Result<Resources> resources(const base::ProcessId& running,
                                    const plan::fs::path& directory,
                                    const plan::fs::path& other) override;
  base::Result<findings::Findings> audit_release(const plan::Release& release) override;
  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> revert() override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  std::vector<std::string> manual_follow_ups() override;
  std::string last_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<plan::fs::path> program(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<base::WallTime> change_time(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  base::Result<void> take_lease(const Lease& lease, base::WallTime now) override;
  base::Result<std::optional<Lease>> read_lease() override;
  base::Result<void> release_lease(const std::string& owner) override;

 private:
  base::Result<void> make_active(const std::string& version);

  base::Result<void> signal_server(const Pod& pod, Signal signal);
  base::Result<void> save_output() const;
  base::Result<void> start_lame_duck(const Pod& pod);
  base::Result<void> drain_without_prestop(const Pod& held);
  base::Result<void> prepare_next_pod(const std::string& image);
  base::Result<base::ProcessId> wait_for_next_pod(const std::string& image);
  base::Result<bool> delete_outdated_pod(const std::optional<Pod>& found, const std::string& image);
  base::Error start_error(const Pod& pod);

  base::Result<base::CommandResult> try_image(const std::string& image,
                                              const std::vector<std::string>& args,
                                              base::nanoseconds timeout);

  bool is_local_file(const plan::fs::path& file) const;

  plan::Node node_;
  plan::fs::path dir_;
  std::string pod_;
  std::string container_;
  Kubectl kubectl_;
  StatefulSetClient client_;
};

}  // namespace platform
