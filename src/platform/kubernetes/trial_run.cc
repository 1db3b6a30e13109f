// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/trial_run.h"

#include "base/text.h"
#include "base/wait.h"
#include "base/workers.h"
#include "platform/kubernetes/template_sources.h"

#include <atomic>
#include <mutex>
#include <shared_mutex>

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// an image of 20 MiB over a slow connection
constexpr base::nanoseconds kTrialTimeout = std::chrono::minutes(10);
// allows for a retry by the kubelet
constexpr base::nanoseconds kImageErrorTimeout = std::chrono::seconds(20);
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

// After a conflict, the Pod exists already if the response to an earlier request was lost. Otherwise
// the conflict was about the usage of a quota.
Result<Json> create_trial(Kubectl& kubectl, const Json& pod) {
  auto created = kubectl.create(pod);
  if (created || created.error().code != ErrorCode::protocol) return created;
  auto existing = kubectl.get("pod", pod["metadata"]["name"].text());
  return existing ? std::move(existing) : std::move(created);
}

// Source: kubernetes staging/src/k8s.io/apiserver/pkg/admission/plugin/resourcequota/controller.go
bool lacks_quota(const Error& error) {
  return error.code == ErrorCode::protocol ||
         error.what.find("exceeded quota") != std::string::npos;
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

// A Pod that the kubelet has rejected, evicted or killed says nothing about the release or the config.
Result<base::CommandResult> result_of_trial(Kubectl& kubectl, const Json& object) {
  const auto& statuses = object["status"]["containerStatuses"].items();
  const auto status = statuses.empty() ? Json() : statuses.front();
  const auto& terminated = status["state"]["terminated"];
  const auto message = read_pod(object, kTrialContainer).message;
  if (terminated.is_null() || terminated["reason"].text() == "OOMKilled" ||
      object["status"]["reason"].is_text()) {
    return Error(
        ErrorCode::refused,
        "Kubernetes terminated the trial Pod: " + object["status"]["message"].text(message));
  }
  const auto logs =
      kubectl.logs(object["metadata"]["name"].text(), kTrialContainer, kMaxTrialLines);
  base::CommandResult result{.status = static_cast<int>(terminated["exitCode"].integer()),
                             .output = logs ? *logs : ""};
  if (base::trim(result.output).empty()) result.output = message;
  result.errors = status["imageID"].text();
  return result;
}

Result<base::CommandResult> wait_for_trial(Kubectl& kubectl, const Json& trial) {
  const auto name = trial["metadata"]["name"].text();
  Json object;
  auto last_without_error = base::current_clock().now();
  std::string reason;  // the pull error, which is more specific than the backoff that follows
  const auto has_ended = [&]() -> Result<bool> {
    object = TRY(kubectl.get("pod", name));
    const auto phase = object["status"]["phase"].text();
    if (phase == "Succeeded" || phase == "Failed") return true;
    const auto trial_state = read_pod(object, kTrialContainer);
    if (trial_state.reason != "ImagePullBackOff" || reason.empty()) reason = trial_state.message;
    const auto now = base::current_clock().now();
    if (!is_image_error(trial_state)) last_without_error = now;
    const bool is_permanent =
        trial_state.reason == "RunContainerError" || trial_state.reason == "CreateContainerError" ||
        trial_state.reason == "CreateContainerConfigError" || trial_state.reason == "OutOfpods";
    if (is_permanent || now - last_without_error >= kImageErrorTimeout)
      return Error(ErrorCode::refused, reason);
    return false;
  };
  if (!TRY(base::wait_until(
          {"waiting for the trial Pod " + name, kTrialTimeout, kTrialPollInterval}, has_ended)))
    return Error(ErrorCode::refused, reason);
  return result_of_trial(kubectl, object);
}

// The trials of all servers run together. One that is refused is repeated while no other runs, because
// they may have used up a quota. If it was refused for another reason, it gets the resources of a member.
Result<base::CommandResult> run_trial(Kubectl& kubectl, const StatefulSet& set, Trial trial) {
  static std::shared_mutex turn;
  static std::atomic<base::Time> last_removal;
  const auto finish = [&](const Json& pod) -> Result<base::CommandResult> {
    auto result = wait_for_trial(kubectl, pod);
    const base::CleanupScope cleanup;
    TRY(kubectl.remove(pod, std::chrono::seconds(0)));
    last_removal = base::current_clock().now();
    return result;
  };
  {
    const std::shared_lock together(turn);
    const auto created = create_trial(kubectl, trial_pod(set, trial));
    if (created) return finish(*created);
    if (!lacks_quota(created.error())) {
      if (created.error().code != ErrorCode::refused) return created.error();
      trial.size = Trial::Size::member;
    }
  }
  const auto refusal = base::current_clock().now();
  const std::lock_guard alone(turn);
  const auto deadline = std::max(refusal, last_removal.load()) + kQuotaTimeout;
  return finish(TRY(create_trial_within_quota(kubectl, trial_pod(set, trial), deadline)));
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
  if (const auto known = passed_.find(key_of(trials.front())); known != passed_.end())
    return known->second;
  TRY(remove_finished_trials(kubectl_, trials.front().target_pod));
  const auto results = base::map_concurrently(
      trials, trials.size(), [&](const Trial& trial) { return run_trial(kubectl_, set, trial); });
  for (std::size_t i = 0; i < trials.size() && sources; ++i) {
    if (results[i] && results[i]->ok()) passed_[key_of(trials[i])] = *results[i];
  }
  return results.front();
}

}  // namespace platform
