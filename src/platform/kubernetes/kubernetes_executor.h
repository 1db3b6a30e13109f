// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/executor.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/stateful_set_client.h"
#include "platform/kubernetes/trial_run.h"

#include <optional>
#include <string>

// Executor for servers in the Pods of a StatefulSet, such as that of the official Helm chart. Works
// through the user's kubectl (kubectl.h). A release is an image. The container's arguments, the
// config and the rest of the template are not changed.
//
//   stage     runs a trial Pod from the template on the Kubernetes node of the server's Pod, to check
//             that the image can be pulled there, starts, and reports the release's version. If the
//             template pins its image, the new one is staged with the digest of that trial
//   activate  sets the image in the StatefulSet's template and its update strategy to OnDelete, in
//             a single patch that also records the previous ones. Only this writes the template, and
//             only if it has another image. The running Pod stays
//   restart   deletes the Pod, which the StatefulSet then recreates. The Pod's preStop hook starts lame
//             duck mode. In a Pod without such a hook, `nats-server --signal` does that first
//   signal    also deletes the Pod, if the signal stops the server
//   start     waits for the next Pod. Deletes one whose server does not start
//
// All Pods of a StatefulSet share one template, and its image is the active release of them all. If
// another node's Pod is deleted outside the run, for example when a Kubernetes node is drained, it is
// recreated with the new release. The previous update strategy is restored when every Pod matches the
// template. Until then the strategy stays OnDelete, because any other would continue the rollout without
// natsctl. While the run holds the lease, it notices if another writer changes the template or the
// strategy, and does not overwrite that.
//
// All state is in annotations of the StatefulSet (pod.h, rollout.h, stateful_set_client.h).
//
// DIR is on this host. It contains only files from write_file().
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
  std::vector<std::string> describe_change(const plan::Release& release) override;
  base::Result<void> stage(const plan::Release& planned) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> restart(const RestartSpec& spec) override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  base::Result<std::string> find_unready_peers() override;
  base::Result<void> begin_change() override;
  void end_change() override;
  std::string find_foreign_change() override;
  base::Result<void> finish_change() override;
  base::Result<std::optional<Removal>> removal_by_owner() override;
  ConfigUpdate pending_config_update() override;
  std::string describe_controller() override;
  std::vector<std::string> manual_follow_ups() override;
  std::string read_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<plan::fs::path> program(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<base::WallTime> change_time(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  RecordStore* records() override;

 private:
  // Returns what a trial Pod with these arguments would, if they succeed.
  base::Result<base::CommandResult> run_in_server_pod(const Pod& pod,
                                                      const std::vector<std::string>& arguments);
  base::Result<std::string> staged_image(const std::string& version);
  base::Result<void> stage_image(plan::Release release);
  // The first of the command lines prints the version. Returns the ID of the image.
  base::Result<std::string> verify_image(const plan::Release& release,
                                         const std::vector<std::vector<std::string>>& arguments);

  base::Result<Pod> pod_of_server(const base::ProcessId& server);
  std::vector<std::string> signal_command(Signal signal) const;
  base::Result<void> signal_server(Signal signal);
  base::Result<void> delete_pod(const Pod& pod, Signal signal, base::nanoseconds timeout);
  base::Result<void> start_lame_duck();
  base::Result<void> drain_without_prestop(const Pod& pod, std::chrono::seconds grace);
  base::Result<StatefulSet> wait_for_controller();
  base::Result<base::ProcessId> wait_for_next_pod();
  base::Result<void> wait_until_ready();
  base::Error start_error(const Pod& pod);

  // Returns the result of the first of several command lines.
  base::Result<base::CommandResult> try_image(
      const std::string& image, const std::vector<std::vector<std::string>>& arguments);
  std::vector<int> open_ports(const Pod& pod);

  bool is_local_file(const plan::fs::path& file) const;

  plan::Node node_;
  plan::fs::path dir_;
  std::string pod_;
  std::string container_;
  Kubectl kubectl_;
  StatefulSetClient client_;
  TrialRunner trials_{kubectl_};
  std::map<std::string, base::CommandResult> passed_in_pod_;  // by container and command
  std::optional<base::ProcessId> monitored_;  // a server whose monitoring port was found open
  base::Time accepts_clients_until_{};        // until then, its client port is not tested again
};

}  // namespace platform
