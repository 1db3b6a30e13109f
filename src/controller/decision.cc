// SPDX-License-Identifier: Apache-2.0
#include "controller/decision.h"

#include "base/first_few.h"
#include "playbook/maintenance.h"
#include "upgrade/acceptance.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using enum platform::ControllerState;

// Returns a decision if an unready Pod blocks the next run. A broken Pod that the run would replace
// does not (upgrade/broken_pods.h).
std::optional<Decision> find_unready_pod(const Workload& workload) {
  const auto is_broken = [&](const platform::Pod& pod) {
    return !pod.uid.empty() && pod.revision != workload.set.revision && !pod.ready &&
           !pod.terminating && !platform::is_starting(pod);
  };
  const auto pod = std::ranges::find_if_not(workload.pods, &platform::Pod::is_serving);
  if (pod == workload.pods.end() || std::ranges::any_of(workload.pods, is_broken)) return {};
  if (pod->message.empty() || pod->terminating || platform::is_starting(*pod))
    return Decision{waiting, pod->name + " is not ready."};
  if ((pod->exited || platform::is_image_error(*pod)) && !workload.outdated_pods().empty())
    return Decision{
        refused,
        fmt::format("Revert the change to the Pod template, because {} fails to start: {}.",
                    pod->name,
                    pod->message)};
  return Decision{waiting, fmt::format("{} is not ready: {}.", pod->name, pod->message)};
}

std::string find_unknown_id(const std::vector<std::string>& entries) {
  static const auto catalog = upgrade::finding_catalog();
  for (const auto& entry : entries) {
    auto id = findings::id_of(entry);
    if (std::ranges::find(catalog, id, &findings::Description::id) == catalog.end()) return id;
  }
  return {};
}

Decision roll_out(const Workload& workload, Job job) {
  // An operator is only needed if the current template is the one that failed.
  const auto& record = workload.record;
  if (record && (record->playbook == playbook::kEviction ||
                 workload.status.run_revision != workload.set.revision))
    job.accept.push_back("unfinished-run:" + record->run);
  const auto outdated = workload.outdated_pods();
  if (outdated.empty()) return {waiting, "Finishing the previous run.", std::move(job)};
  return {rolling_out,
          fmt::format("{} will be updated to the latest Pod template ({}).",
                      base::first_few(outdated, 5),
                      workload.set.image),
          std::move(job)};
}

}  // namespace

bool is_still_in_state(platform::ControllerState state, const Workload& workload) {
  return workload.status.state == state &&
         workload.status.desired == platform::desired_state_of(workload.set);
}

Decision decide(const Workload& workload, const std::string& evicted) {
  if (auto reason = workload.unmanaged_reason(); !reason.empty())
    return {waiting, std::move(reason)};
  Job job{.accept = platform::accepted_risks(workload.set)};
  if (const auto id = find_unknown_id(job.accept); !id.empty())
    return {
        refused,
        fmt::format("Unknown risk ID '{0}'. Correct it in the annotation {1} or {1}-for-VERSION.",
                    id,
                    platform::kAcceptAnnotation)};
  const Decision as_before{workload.status.state, workload.status.reason};
  const bool has_failed = is_still_in_state(failed, workload);
  if (auto unready = find_unready_pod(workload))
    return has_failed || is_still_in_state(refused, workload) ? as_before : *std::move(unready);
  // The next eviction takes over the temporary node and the additional replicas of the last one.
  const bool continues_drain =
      !evicted.empty() && workload.record && workload.record->playbook == playbook::kEviction;
  if (continues_drain) job.accept.push_back("unfinished-run:" + workload.record->run);
  if ((workload.record && !continues_drain) || !workload.outdated_pods().empty())
    return has_failed ? as_before : roll_out(workload, std::move(job));
  if (evicted.empty())
    return has_failed ? as_before
                      : Decision{current,
                                 fmt::format("All Pods are up to date ({}).", workload.set.image)};
  job.evicted = evicted;
  return {evicting, evicted + " is being drained for eviction.", std::move(job)};
}

}  // namespace controller
