// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/pod_exit.h"

#include "platform/exit_evidence.h"

#include <algorithm>

namespace platform {

namespace {

using base::Json;

// Returns whether the Pod was deleted or evicted before its container had terminated.
// Source: kubernetes.io/docs/concepts/workloads/pods/disruptions, "Pod disruption conditions".
bool was_evicted_before(const Pod& pod, const Json& terminated) {
  const auto& meta = pod.object["metadata"];
  const auto finished = base::parse_time(terminated["finishedAt"].text());
  const auto deadline = base::parse_time(meta["deletionTimestamp"].text());
  const std::chrono::seconds grace(meta["deletionGracePeriodSeconds"].integer());
  return (deadline && (!finished || *deadline - grace <= *finished)) ||
         (pod.object["status"]["reason"].text() == "Evicted" && !pod.running) ||
         std::ranges::any_of(pod.object["status"]["conditions"].items(), [](const Json& condition) {
           return condition["reason"].text() == "TerminationByKubelet";
         });
}

}  // namespace

ServerExit find_pod_exit(const std::optional<Pod>& pod,
                         const std::string& container,
                         const base::ProcessId& id,
                         const std::function<std::string(Kubectl::Instance)>& read_log) {
  if (!pod || (id.pid != 0 && !has_run_in(id, *pod))) return {ExitCause::eviction};
  const auto is_its_exit = [&](const Json& terminated) {
    const Pod then{.name = {}, .uid = pod->uid, .container_id = terminated["containerID"].text()};
    return terminated.is_object() && (id.pid == 0 || process_of(then) == id);
  };
  const auto& status = container_status(pod->object, container);
  const bool is_current = is_its_exit(status["state"]["terminated"]);
  const auto& terminated = status[is_current ? "state" : "lastState"]["terminated"];
  if (!is_its_exit(terminated)) {
    const bool is_last = id.pid == 0 || process_of(*pod) == id;
    return {is_last && was_evicted_before(*pod, {}) ? ExitCause::eviction : ExitCause::unknown};
  }

  // The container runtime reports "Unknown" for the containers that it finds dead after a boot.
  // Source: containerd internal/cri/server/restart.go, loadContainer.
  const auto reason = terminated["reason"].text();
  const bool is_evicted = is_current && was_evicted_before(*pod, terminated);
  ExitEvidence evidence{
      .is_out_of_memory = reason == "OOMKilled",
      .was_asked_to_stop = is_evicted,
      .has_rebooted = reason == "Unknown",
      .log = read_log(is_current ? Kubectl::Instance::current : Kubectl::Instance::previous)};
  if (!reason.ends_with("Unknown"))
    evidence.status = static_cast<int>(terminated["exitCode"].integer());
  auto exit = classify_exit(evidence);
  if (exit.cause != ExitCause::shutdown) return exit;

  // The kubelet stops a server that fails a probe in the same way as an operator would.
  const auto& spec = container_in(pod->object["spec"], container);
  if (spec["livenessProbe"].is_object() || spec["startupProbe"].is_object())
    exit.cause = ExitCause::unknown;
  if (is_evicted) exit.cause = ExitCause::eviction;
  return exit;
}

}  // namespace platform
