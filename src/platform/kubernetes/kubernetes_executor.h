// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/executor.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/pod_termination.h"
#include "platform/kubernetes/stateful_set_client.h"
#include "platform/kubernetes/trial_run.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

// Executor for servers in a StatefulSet, such as the one that the official Helm chart creates. Uses
// the operator's kubectl (kubectl.h). A release is an image. The container's arguments, the config
// and the rest of the template are never changed.
//
//   stage     runs a trial Pod (trial_run.h) to check that the image can be
//             pulled, starts, and reports the expected version. If the template pins its image by
//             digest, the new image is pinned to the digest seen in the trial
//   activate  sets the template's image and the OnDelete update strategy in a single patch that
//             also saves the previous values. Does nothing if the Pod would get that image
//             anyway. The running Pod is not affected
//   restart   deletes the Pod, which the StatefulSet then recreates. The preStop hook starts lame
//             duck mode; without such a hook, natsctl first runs `nats-server --signal`
//   signal    also deletes the Pod if the signal stops the server. Only the kubelet can kill the
//             server of a terminating Pod, so Signal::kill then waits for the server to exit
//   start     waits for the new Pod. Deletes a Pod whose server fails to start, or that only a
//             sidecar keeps from terminating (pod_termination.h)
//
// While a run replaces Pods, they all have the active release of their one template. A Pod that is
// deleted meanwhile, for example by a Kubernetes node drain, comes back with the new release. When the
// run stops or waits, a partition holds each Pod on its release until the next activation (partition.h).
// The original update strategy is restored only when every Pod matches the template, because Kubernetes
// would otherwise continue the rollout on its own. While a run holds the lease, external changes to
// the template or the strategy are detected and never overwritten.
//
// All state is stored in StatefulSet annotations (pod.h, rollout.h, stateful_set_client.h).
//
// The node's directory is local and contains only files from write_file(). All other paths refer to
// the Pod, and are read from the mounted ConfigMap or Secret if possible, otherwise from the
// container.
//
// Source: kubernetes.io/docs/concepts/workloads/controllers/statefulset, …/pods/pod-lifecycle
namespace platform {

class KubernetesExecutor final : public Executor {
 public:
  explicit KubernetesExecutor(const plan::Node& node);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;  // read from the Pod template only
  base::Result<std::string> ask_server_id() override;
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
  base::Result<ServerExit> find_exit(const base::ProcessId& id) override;
  base::Result<std::string> find_unready_peers() override;
  base::Result<void> begin_change() override;
  void hold_change() override;
  void end_change() override;
  std::string find_external_change() override;
  base::Result<void> finish_change() override;
  base::Result<std::optional<Removal>> removal_by_owner() override;
  base::Result<bool> sync_files(const std::vector<std::string>& files) override;
  std::string describe_controller() override;
  std::vector<std::string> manual_follow_ups() override;
  std::string read_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<Identities> identify(const base::ProcessId& running, const Store& store) override;
  base::Result<plan::fs::path> binary_path(const std::string& version) override;
  std::string digest(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<base::WallTime> change_time(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  RecordStore* records() override;

  RecordStore* history() override { return &history_; }

 private:
  // Returns the StatefulSet as with_next_template() does for this Pod, and the Pod.
  base::Result<std::pair<StatefulSet, std::optional<Pod>>> read_next_template();
  // Runs nats-server with `arguments` in the existing Pod, which is faster than creating a test
  // Pod. Returns an error if the command fails.
  base::Result<base::CommandResult> run_in_server_pod(const Pod& pod,
                                                      const std::vector<std::string>& arguments);
  base::Result<std::string> staged_image(const std::string& version);
  base::Result<void> stage_image(plan::Release release);
  // Verifies the release's image by running it once for each set of command-line arguments, and
  // returns its image ID. The first set must make nats-server print its version.
  base::Result<std::string> verify_image(const plan::Release& release,
                                         const std::vector<std::vector<std::string>>& arguments);

  base::Result<Pod> pod_of_server(const base::ProcessId& server);
  std::vector<std::string> signal_command(const Pod& pod, Signal signal) const;
  base::Result<void> signal_server(const Pod& pod, Signal signal);
  base::Result<void> delete_pod(const Pod& pod, Signal signal, base::nanoseconds timeout);
  base::Result<void> start_lame_duck(const Pod& pod);
  base::Result<void> drain_without_prestop(const Pod& pod, std::chrono::seconds grace);
  base::Result<StatefulSet> wait_for_controller();
  base::Result<base::ProcessId> wait_for_next_pod();
  base::Result<void> wait_until_ready();
  base::Error start_error(const Pod& pod);

  // Runs `image` with the command line `arguments[0]` and returns the result. If this requires a
  // short-lived test Pod, also runs the remaining command lines and caches their results for later
  // calls.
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
  StatefulSetClient history_{kubectl_, node_, Document::history};
  TrialRunner trials_{kubectl_};
  PodTermination termination_{kubectl_, node_};
  std::mutex mutex_;                                  // protects first_read_
  std::map<plan::fs::path, std::string> first_read_;  // contents of mounted files
  std::map<std::string, base::CommandResult>
      passed_in_pod_;  // cached results, keyed by container and command
  std::optional<base::ProcessId>
      monitored_;                       // the server whose monitoring port is known to be open
  base::Time accepts_clients_until_{};  // the client port is assumed to be open until this time
};

}  // namespace platform
