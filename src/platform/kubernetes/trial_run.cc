// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/trial_run.h"

#include "base/text.h"
#include "base/wait.h"
#include "base/workers.h"
#include "platform/kubernetes/pod_differences.h"
#include "platform/kubernetes/template_sources.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// Allows for pulling a 20 MiB image over a slow connection.
constexpr base::nanoseconds kTrialTimeout = std::chrono::minutes(10);
// Allows the kubelet to retry the pull.
constexpr base::nanoseconds kImageErrorTimeout = std::chrono::seconds(20);
// Allows an autoscaler to add a node.
constexpr base::nanoseconds kTrialSchedulingTimeout = std::chrono::minutes(2);
constexpr base::nanoseconds kTrialPollInterval = std::chrono::milliseconds(100);
// A quota counts a deleted Pod until its controller has noticed the deletion.
constexpr base::nanoseconds kQuotaTimeout = std::chrono::seconds(15);
constexpr base::nanoseconds kQuotaPollInterval = std::chrono::milliseconds(500);
constexpr int kMaxTrialLines = 1000;

// Deletes terminated trial Pods of killed natsctl processes.
Result<void> remove_finished_trials(Kubectl& kubectl, const std::string& target_pod) {
  const auto all = TRY(kubectl.list("pod", fmt::format("{}={}", kTrialLabel, target_pod)));
  for (const auto& object : all.items()) {
    const auto phase = object["status"]["phase"].text();
    if (phase == "Succeeded" || phase == "Failed") TRY(kubectl.remove(object));
  }
  return {};
}

// A conflict means either that the Pod exists because an earlier response was lost, or that a
// quota's usage was updated concurrently.
Result<Json> create_trial(Kubectl& kubectl, const Json& pod) {
  auto created = kubectl.create(pod);
  if (created || created.error().code != ErrorCode::protocol) return created;
  auto existing = kubectl.get("pod", pod["metadata"]["name"].text());
  return existing ? std::move(existing) : std::move(created);
}

// Source: kubernetes staging/src/k8s.io/apiserver/pkg/admission/plugin/resourcequota/controller.go
bool lacks_quota(const Error& error) {
  return error.code == ErrorCode::protocol || error.what.contains("exceeded quota");
}

Result<Json> create_trial_within_quota(Kubectl& kubectl, const Json& pod, base::Time deadline) {
  const auto timeout = std::max<base::nanoseconds>(deadline - base::current_clock().now(), {});
  Result<Json> created = Json();
  const auto is_decided = [&] {
    created = create_trial(kubectl, pod);
    return created || !lacks_quota(created.error());
  };
  TRY(base::wait_until(
      {"waiting for the ResourceQuota to allow a trial Pod", timeout, kQuotaPollInterval},
      is_decided));
  if (created || created.error().code == ErrorCode::canceled) return created;
  return Error(ErrorCode::refused,
               fmt::format("Kubernetes rejected the trial Pod: {}{}",
                           created.error().what,
                           lacks_quota(created.error())
                               ? "; make room for one small Pod in the ResourceQuota"
                               : ""));
}

// Finds the trial container's status by name, because an admission webhook may add containers.
Json trial_status(const Json& pod) {
  for (const auto& status : pod["status"]["containerStatuses"].items()) {
    if (status["name"].text() == kTrialContainer) return status;
  }
  return {};
}

// Returns whether the kubelet has rejected, evicted or killed the Pod, which says nothing about the
// release or the config.
bool is_terminated_by_kubelet(const Json& pod) {
  return pod["status"]["reason"].is_text() || read_pod(pod, kTrialContainer).reason == "OOMKilled";
}

Result<base::CommandResult> result_of_trial(Kubectl& kubectl, const Json& object) {
  const auto status = trial_status(object);
  const auto& terminated = status["state"]["terminated"];
  const auto pod = read_pod(object, kTrialContainer);
  if (is_terminated_by_kubelet(object)) {
    return Error(
        ErrorCode::refused,
        "Kubernetes terminated the trial Pod: " + object["status"]["message"].text(pod.message));
  }
  if (terminated.is_null()) {
    const auto has_failed_or_hangs = [](const Json& init) {
      return !init["ready"].boolean() &&
             (!init["state"].find("waiting") || init["restartCount"].integer() > 0);
    };
    if (std::ranges::any_of(object["status"]["initContainerStatuses"].items(), has_failed_or_hangs))
      return Error(ErrorCode::inconclusive,
                   "the trial Pod is blocked by the injected " + pod.message);
    return Error(ErrorCode::refused, "the trial Pod did not run: " + pod.message);
  }

  const auto logs = kubectl.logs(pod.name, kTrialContainer, kMaxTrialLines);
  base::CommandResult result{.status = static_cast<int>(terminated["exitCode"].integer()),
                             .output = logs ? *logs : ""};
  if (base::trim(result.output).empty()) result.output = pod.message;
  result.errors = status["imageID"].text();
  return result;
}

// Returns how long a trial Pod may stay in this state.
base::nanoseconds trial_limit_of(const Pod& pod) {
  const auto phase = pod.object["status"]["phase"].text();
  // An injected sidecar keeps the Pod running after the trial has exited.
  if (pod.exited || phase == "Succeeded" || phase == "Failed" ||
      pod.reason == "RunContainerError" || pod.reason.starts_with("CreateContainer"))
    return {};
  if (is_image_error(pod)) return kImageErrorTimeout;
  return pod.reason == "Unschedulable" ? kTrialSchedulingTimeout : kTrialTimeout;
}

// Returns the Pod when the trial has ended or is stuck.
Result<Json> wait_for_trial(Kubectl& kubectl, const Json& trial) {
  const auto name = trial["metadata"]["name"].text();
  auto& clock = base::wait_context().clock ? *base::wait_context().clock : base::current_clock();
  base::Wait wait{"waiting for the trial Pod " + name, kTrialTimeout, kTrialPollInterval};
  Pod pod;
  auto since = clock.now();
  const auto has_ended = [&]() -> Result<bool> {
    auto latest = read_pod(TRY(kubectl.get("pod", name)), kTrialContainer);
    if (trial_limit_of(latest) != trial_limit_of(pod)) since = clock.now();
    // The pull error is more specific than the backoff that follows.
    if (latest.reason != "ImagePullBackOff" || !is_image_error(pod)) pod = std::move(latest);
    if (pod.reason == "Unschedulable")
      wait.progress = fmt::format("waiting for the trial Pod {}: {}", name, pod.message);
    return clock.now() - since >= trial_limit_of(pod);
  };
  TRY(base::wait_until(wait, has_ended));
  return pod.object;
}

// Makes the trial more like the server's next Pod: first unpins the node, then uses a member's
// resources. Returns false if both are already done.
bool make_trial_more_realistic(Trial& trial) {
  if (!std::exchange(trial.node_name, {}).empty()) return true;
  return std::exchange(trial.size, Trial::Size::member) == Trial::Size::small;
}

// Source: kubernetes staging/src/k8s.io/apiserver/pkg/admission/plugin, webhook and policy
bool is_denied_by_policy(const Error& error) {
  return error.what.contains("denied the request") || error.what.contains("denied request");
}

// Marks a policy denial as inconclusive if the policy would admit a server Pod. It may require
// labels or probes that a trial Pod does not have.
Error explain_rejection(Kubectl& kubectl, const StatefulSet& set, Error error) {
  if (!is_denied_by_policy(error)) return error;
  const auto member = preview_member(kubectl, set);
  if (member || lacks_quota(member.error())) error.code = ErrorCode::inconclusive;
  return error;
}

// Trials run concurrently. A trial that exceeds a quota is retried while no other trial runs.
Result<base::CommandResult> run_trial(Kubectl& kubectl, const StatefulSet& set, Trial trial) {
  static std::shared_mutex turn;
  static std::atomic<base::Time> last_removal;
  for (;;) {
    std::shared_lock together(turn);
    std::unique_lock alone(turn, std::defer_lock);
    auto created = create_trial(kubectl, trial_pod(set, trial));
    if (!created && lacks_quota(created.error())) {
      const auto refusal = base::current_clock().now();
      together.unlock();
      alone.lock();
      const auto deadline = std::max(refusal, last_removal.load()) + kQuotaTimeout;
      created = TRY(create_trial_within_quota(kubectl, trial_pod(set, trial), deadline));
    }
    if (!created) {
      if (created.error().code != ErrorCode::refused) return created.error();
      if (make_trial_more_realistic(trial)) continue;
      return explain_rejection(kubectl, set, created.error())
          .in("Kubernetes rejected the trial Pod");
    }

    const auto ended = wait_for_trial(kubectl, *created);
    auto result = ended ? result_of_trial(kubectl, *ended) : ended.error();
    const base::CleanupScope cleanup;
    TRY(kubectl.remove(*created, std::chrono::seconds(0)));
    last_removal = base::current_clock().now();

    // The server's node may be full or draining, or may no longer match the template.
    const bool is_displaced =
        ended ? is_terminated_by_kubelet(*ended) : ended.error().code == ErrorCode::not_found;
    if (!is_displaced || !make_trial_more_realistic(trial)) return result;
  }
}

Result<base::CommandResult> run_and_evaluate(Kubectl& kubectl,
                                             const StatefulSet& set,
                                             const Trial& trial) {
  auto result = TRY(run_trial(kubectl, set, trial));
  if (result.ok()) return result;
  const auto difference = PodDifferences::fetch(kubectl, set, trial.container, trial.target_pod)
                              .explain_failure(result.output);
  if (difference.empty()) return result;
  return Error(ErrorCode::inconclusive, difference + ", which a trial Pod does not have");
}

}  // namespace

std::string first_line_of(const base::CommandResult& result) {
  const auto text = base::trim(result.output);
  return std::string(text.substr(0, text.find('\n')));
}

Result<base::CommandResult> TrialRunner::run(const StatefulSet& set,
                                             const std::vector<Trial>& trials) {
  const auto sources = read_sources(kubectl_, set, trials.front().container);
  const auto key_of = [&](const Trial& trial) {
    if (!sources) return std::string();
    auto key = trial_pod(set, trial).dump();
    for (const auto& source : *sources)
      key += " " + source["metadata"]["resourceVersion"].text();
    return key;
  };
  if (const auto known = results_.find(key_of(trials.front())); known != results_.end())
    return known->second;

  TRY(remove_finished_trials(kubectl_, trials.front().target_pod));
  const auto results = base::map_concurrently(trials, trials.size(), [&](const Trial& trial) {
    return run_and_evaluate(kubectl_, set, trial);
  });

  for (std::size_t i = 0; i < trials.size() && sources; ++i) {
    if (results[i] ? results[i]->ok() : results[i].error().code == ErrorCode::inconclusive)
      results_.insert_or_assign(key_of(trials[i]), results[i]);
  }
  return results.front();
}

}  // namespace platform
