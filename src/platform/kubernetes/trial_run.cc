// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/trial_run.h"

#include "base/text.h"
#include "base/wait.h"
#include "platform/kubernetes/template_sources.h"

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

// The Pod exists already if the response to an earlier request was lost.
Result<Json> create_trial(Kubectl& kubectl, const Json& pod) {
  auto created = kubectl.create(pod);
  if (created || created.error().code != ErrorCode::protocol) return created;
  return kubectl.get("pod", pod["metadata"]["name"].text());
}

base::CommandResult result_of_trial(Kubectl& kubectl, const Json& object) {
  const auto logs =
      kubectl.logs(object["metadata"]["name"].text(), kTrialContainer, kMaxTrialLines);
  const bool has_failed = object["status"]["phase"].text() == "Failed";
  const auto& status = object["status"]["containerStatuses"].items();
  const auto terminated = status.empty() ? Json() : status.front()["state"]["terminated"];
  base::CommandResult result{.status = static_cast<int>(terminated["exitCode"].integer(has_failed)),
                             .output = logs ? *logs : ""};
  if (base::trim(result.output).empty()) result.output = read_pod(object, kTrialContainer).message;
  if (!status.empty()) result.errors = status.front()["imageID"].text();
  return result;
}

Result<base::CommandResult> wait_for_trial(Kubectl& kubectl, const Json& trial) {
  const auto name = trial["metadata"]["name"].text();
  Json object;
  base::nanoseconds image_error_time{};
  std::string reason;  // the pull error, which is more specific than the backoff that follows
  const auto has_ended = [&]() -> Result<bool> {
    object = TRY(kubectl.get("pod", name));
    const auto phase = object["status"]["phase"].text();
    if (phase == "Succeeded" || phase == "Failed") return true;
    const auto trial_state = read_pod(object, kTrialContainer);
    if (trial_state.reason != "ImagePullBackOff" || reason.empty()) reason = trial_state.message;
    image_error_time =
        is_image_error(trial_state) ? image_error_time + kTrialPollInterval : base::nanoseconds{};
    const bool is_permanent =
        trial_state.reason == "RunContainerError" || trial_state.reason == "CreateContainerError" ||
        trial_state.reason == "CreateContainerConfigError" || trial_state.reason == "OutOfpods";
    if (is_permanent || image_error_time >= kImageErrorTimeout)
      return Error(ErrorCode::refused, reason);
    return false;
  };
  if (!TRY(base::wait_until(
          {"waiting for the trial Pod " + name, kTrialTimeout, kTrialPollInterval}, has_ended)))
    return Error(ErrorCode::refused, reason);
  return result_of_trial(kubectl, object);
}

}  // namespace

std::string first_line_of(const base::CommandResult& result) {
  const auto text = base::trim(result.output);
  return std::string(text.substr(0, text.find('\n')));
}

Result<base::CommandResult> TrialRunner::run(const StatefulSet& set,
                                             const std::vector<Trial>& trials) {
  const auto sources = read_source_versions(kubectl_, set, trials.front().container);
  const auto key_of = [&](const Trial& trial) {
    return sources ? *sources + trial_pod(set, trial).dump() : std::string();
  };
  if (const auto known = passed_.find(key_of(trials.front())); known != passed_.end())
    return known->second;
  TRY(remove_finished_trials(kubectl_, trials.front().target_pod));
  std::vector<Json> pods;
  std::vector<base::CommandResult> results;
  const auto run_all = [&]() -> Result<void> {
    for (const auto& trial : trials)
      pods.push_back(TRY(create_trial(kubectl_, trial_pod(set, trial))));
    for (const auto& pod : pods)
      results.push_back(TRY(wait_for_trial(kubectl_, pod)));
    return {};
  };
  const auto finished = run_all();
  const base::CleanupScope cleanup;
  for (const auto& pod : pods)
    TRY(kubectl_.remove(pod, std::chrono::seconds(0)));
  if (!finished) return finished.error();
  for (std::size_t i = 0; i < trials.size() && sources; ++i) {
    if (results[i].ok()) passed_[key_of(trials[i])] = results[i];
  }
  return results.front();
}

}  // namespace platform
