// SPDX-License-Identifier: Apache-2.0
#include "platform/kubernetes/trial_run.h"

#include "base/text.h"
#include "base/wait.h"

#include <fmt/core.h>

namespace platform {

namespace {

using base::Error;
using base::ErrorCode;
using base::Json;
using base::Result;

// allows for a retry by the kubelet
constexpr base::nanoseconds kImageErrorTimeout = std::chrono::seconds(20);
constexpr base::nanoseconds kTrialPollInterval = std::chrono::milliseconds(300);

// Deletes terminated trial Pods of killed natsctl processes.
Result<void> remove_finished_trials(Kubectl& kubectl, const std::string& target_pod) {
  const auto all = TRY(kubectl.list("pods", fmt::format("{}={}", kTrialLabel, target_pod)));
  for (const auto& object : all["items"].items()) {
    const auto phase = object["status"]["phase"].text();
    if (phase == "Succeeded" || phase == "Failed") TRY(kubectl.remove(object));
  }
  return {};
}

base::CommandResult result_of_trial(Kubectl& kubectl, const Json& object) {
  const auto logs = kubectl.run({"logs", object["metadata"]["name"].text(), "-c", kTrialContainer});
  const bool has_failed = object["status"]["phase"].text() == "Failed";
  const auto& status = object["status"]["containerStatuses"].items();
  const auto terminated = status.empty() ? Json() : status.front()["state"]["terminated"];
  base::CommandResult result{.status = static_cast<int>(terminated["exitCode"].integer(has_failed)),
                             .output = logs ? *logs : ""};
  if (base::trim(result.output).empty()) result.output = read_pod(object, kTrialContainer).message;
  if (!status.empty()) result.errors = status.front()["imageID"].text();
  return result;
}

Result<base::CommandResult> wait_for_trial(Kubectl& kubectl,
                                           const Json& trial,
                                           base::nanoseconds timeout) {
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
  if (!TRY(base::wait_until({"waiting for the trial Pod " + name, timeout, kTrialPollInterval},
                            has_ended)))
    return Error(ErrorCode::refused, reason);
  return result_of_trial(kubectl, object);
}

}  // namespace

Result<base::CommandResult> run_trial(Kubectl& kubectl,
                                      const StatefulSet& set,
                                      const Trial& trial,
                                      base::nanoseconds timeout) {
  TRY(remove_finished_trials(kubectl, trial.target_pod));
  auto created = kubectl.create(trial_pod(set, trial));
  if (!created && created.error().code == ErrorCode::protocol)
    created = kubectl.get("pod", trial.name);
  if (!created) return std::move(created).error();
  auto result = wait_for_trial(kubectl, *created, timeout);
  const base::CleanupScope cleanup;
  const auto removed = kubectl.remove(*created, std::chrono::seconds(0));
  if (result && !removed) return removed.error();
  return result;
}

}  // namespace platform
