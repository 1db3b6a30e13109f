// SPDX-License-Identifier: Apache-2.0
#include "controller/decision.h"

#include "actions/clients/reconnects.h"
#include "base/contains.h"
#include "base/first_few.h"
#include "base/printable.h"
#include "base/text.h"
#include "commands/acceptance.h"
#include "playbook/maintenance.h"
#include "playbook/reload.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using enum platform::ControllerState;

// Returns a decision if an unready Pod blocks the next run. A broken Pod that the run would replace
// does not (commands/operations/recovery_restart.h).
std::optional<Decision> find_unready_pod(const Workload& workload) {
  const auto is_broken = [&](const platform::Pod& pod) {
    return !pod.uid.empty() && pod.revision != workload.set.revision && !pod.ready &&
           !pod.terminating && !platform::is_starting(pod);
  };
  const auto pod = std::ranges::find_if_not(workload.pods, &platform::Pod::is_serving);
  if (pod == workload.pods.end() || std::ranges::any_of(workload.pods, is_broken)) return {};
  if (pod->exited && !pod->terminating && !workload.outdated_pods().empty())
    return Decision{
        refused,
        fmt::format("Revert the change to the Pod template, because {} fails to start: {}.",
                    pod->name,
                    pod->message)};
  const auto cause = describe_blocked_pod(workload);
  return Decision{waiting, cause.empty() ? pod->name + " is not ready." : cause};
}

std::string find_unknown_id(const std::vector<std::string>& entries) {
  static const auto catalog = commands::finding_catalog();
  for (const auto& entry : entries) {
    auto id = findings::id_of(entry);
    if (std::ranges::find(catalog, id, &findings::Description::id) == catalog.end()) return id;
  }
  return {};
}

// Returns whether a failure in the run record could be the fault of the current template.
bool needs_operator(const Workload& workload) {
  return workload.record && workload.record->playbook != playbook::kEviction &&
         workload.record->playbook != playbook::kReload &&
         workload.status.run_revision == workload.set.revision;
}

// A reload cannot take over another kind of run.
bool needs_reload(const Workload& workload) {
  if (!workload.is_reloadable) return false;
  if (workload.record) return workload.record->playbook == playbook::kReload;
  return workload.has_new_files || !workload.outdated_pods().empty();
}

// The preflight checks cannot see a changed password, and the clients have left the servers that
// reject it. So any later change would pass, and lock them out of the remaining servers.
bool could_spread_lockout(const Workload& workload, const Job& job) {
  const auto& last_good = workload.status.last_good_revision;
  return !last_good.empty() && workload.set.revision != last_good &&
         !findings::Acceptances{job.accept}.covers(plan::kConfigChangeRisk, "authorization");
}

Decision decide_rollout(const Workload& workload, Job job) {
  if (workload.record && !needs_operator(workload))
    job.accept.push_back("unfinished-run:" + workload.record->run);
  job.is_reload = needs_reload(workload);
  if (job.is_reload)
    return {
        rolling_out, "The servers will load the latest config and certificates.", std::move(job)};
  const auto outdated = workload.outdated_pods();
  if (outdated.empty()) return {waiting, "Finishing the previous run.", std::move(job)};
  return {rolling_out,
          fmt::format("{} will be updated to the latest Pod template ({}).",
                      base::first_few(outdated, 5),
                      workload.set.image),
          std::move(job)};
}

bool must_evict_first(const Workload& workload, const EvictionRequest& eviction) {
  if (eviction.pod.empty() || !std::ranges::all_of(workload.pods, &platform::Pod::is_serving))
    return false;
  if (eviction.is_urgent) return true;
  // If the rollout has stopped, delay evicting an outdated Pod. It would restart with the new
  // template, which the operator may want to revert first.
  const auto outdated = workload.outdated_pods();
  if (has_rollout_stopped(workload)) return !base::contains(outdated, eviction.pod);
  return outdated.empty() && (!workload.record || workload.record->playbook == playbook::kEviction);
}

// The eviction takes over the temporary node and the additional replicas of an unfinished run.
Decision decide_eviction(const Workload& workload, const std::string& pod, Job job) {
  const auto& record = workload.record;
  job.evicted = pod;
  if (record) job.accept.push_back("unfinished-run:" + record->run);
  // The takeover erases the run record, so preserve a failure in the controller status.
  if (record && !record->failed_step.empty() && needs_operator(workload))
    return {failed, workload.status.reason, std::move(job)};
  if (has_rollout_stopped(workload))
    return {workload.status.state, workload.status.reason, std::move(job)};
  return {evicting, pod + " is being drained for eviction.", std::move(job)};
}

}  // namespace

std::string describe_blocked_pod(const Workload& workload) {
  constexpr std::size_t kMaxMessageBytes = 600;
  for (const auto& pod : workload.pods) {
    if (pod.message.empty() || pod.terminating || platform::is_starting(pod)) continue;
    return fmt::format("{} is not ready: {}{}",
                       pod.name,
                       base::shortened(pod.message, kMaxMessageBytes),
                       pod.message.ends_with('.') ? "" : ".");
  }
  return {};
}

bool has_rollout_stopped(const Workload& workload) {
  return is_still_in_state(failed, workload) || is_still_in_state(refused, workload);
}

bool is_still_in_state(platform::ControllerState state, const Workload& workload) {
  return workload.status.state == state && workload.status.desired == workload.desired();
}

Decision decide(const Workload& workload, const EvictionRequest& eviction) {
  if (auto reason = workload.unmanaged_reason(); !reason.empty())
    return {waiting, std::move(reason)};
  Job job{.accept = platform::accepted_risks(workload.set)};
  if (const auto id = find_unknown_id(job.accept); !id.empty())
    return {
        refused,
        fmt::format("Unknown risk ID '{0}'. Correct it in the annotation {1} or {1}-for-VERSION.",
                    id,
                    platform::kAcceptAnnotation)};

  Decision unchanged{workload.status.state, workload.status.reason};
  // A Pod may be unready because of a config that has since been reverted, so try the reload anyway.
  if (auto unready = find_unready_pod(workload); unready && !needs_reload(workload))
    return has_rollout_stopped(workload) ? unchanged : *std::move(unready);
  if (must_evict_first(workload, eviction))
    return decide_eviction(workload, eviction.pod, std::move(job));
  if (is_still_in_state(failed, workload)) return unchanged;
  if (could_spread_lockout(workload, job))
    return {failed,
            fmt::format("Some servers still reject clients after an earlier config change, so no "
                        "further change is applied. Revert to the last working config first or, to "
                        "continue anyway, add {} to the annotation {}.",
                        actions::kLockoutRisk,
                        platform::kAcceptAnnotation)};
  if (workload.record || !workload.outdated_pods().empty() || needs_reload(workload))
    return decide_rollout(workload, std::move(job));
  return {current, fmt::format("All Pods are up to date ({}).", workload.set.image)};
}

}  // namespace controller
