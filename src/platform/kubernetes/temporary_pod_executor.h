// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "platform/executor.h"
#include "platform/kubernetes/kubectl.h"
#include "platform/kubernetes/kubernetes_executor.h"
#include "platform/kubernetes/pod.h"
#include "platform/kubernetes/temporary_pod.h"

#include <functional>
#include <optional>
#include <string>

// Executor for a temporary node that runs in its own Pod. The Pod is derived from a StatefulSet's
// template (temporary_pod.h), and has the same NATS users and secrets but no persistent storage.
//
//   stage     delegates to the executor of the Pod that is being copied
//   start     creates the Service and the Pod, which is never restarted. keep_alive() has no
//             effect: the Pod lives for StartSpec::ttl or twelve hours, whichever is longer
//   signal    uses `nats-server --signal`; stop signals other than lame duck also delete the Pod
//   forget    deletes the Pod, Service and Secret, as does remove_file() for the last file
//
// The node's directory is inside the Pod. write_file() stores files in the Secret and must be
// called before start(). The Secret is deleted last, so an interrupted cleanup can be completed
// from any host.
namespace platform {

class TemporaryPodExecutor final : public Executor {
 public:
  explicit TemporaryPodExecutor(const plan::Node& node);

  base::Result<Facts> facts() override;
  base::Result<ServerContext> context() override;  // same as for the Pod that is being copied
  base::Result<findings::Findings> audit(const ConfigSummary& config) override;
  base::Result<void> stage(const plan::Release& release) override;
  base::Result<void> adopt(const std::string& running_version) override;
  base::Result<void> activate(const std::string& version) override;
  base::Result<void> restart(const RestartSpec& spec) override;
  base::Result<base::ProcessId> start(const StartSpec& spec) override;
  base::Result<void> signal(Signal signal, const base::ProcessId& expected) override;
  base::Result<bool> runs(const base::ProcessId& id) override;
  std::string read_output(int lines) override;
  base::Result<base::CommandResult> run(const base::Command& command) override;
  base::Result<plan::fs::path> binary_path(const std::string& version) override;
  base::Result<void> forget() override;
  base::Result<std::string> read_file(const plan::fs::path& file) override;
  base::Result<void> write_file(const plan::fs::path& file,
                                const std::string& text,
                                bool secret) override;
  base::Result<void> remove_file(const plan::fs::path& file) override;
  std::string network_advice() override;

 private:
  base::Result<StatefulSet> set();
  base::Result<std::optional<base::Json>> find(const std::string& kind);
  base::Result<Pod> current_pod();
  base::Result<PodRecord> record();
  // Applies `change` to the current Secret; retries after concurrent changes.
  base::Result<void> change_secret(const std::function<void(base::Json& secret)>& change);
  base::Result<void> write_record(const PodRecord& record);
  base::Result<base::ProcessId> wait_until_running();
  base::Result<void> remove_all();
  base::Error pod_error(const std::string& what) const;

  plan::Node node_;
  TemporaryPod temporary_;
  Kubectl kubectl_;
  KubernetesExecutor model_;  // executor of the Pod that is being copied
};

}  // namespace platform
