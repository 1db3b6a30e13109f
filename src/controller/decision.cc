// SPDX-License-Identifier: Apache-2.0
#include "controller/decision.h"

#include "actions/clients/reconnects.h"
#include "base/first_few.h"
#include "base/printable.h"
#include "base/text.h"
#include "commands/acceptance.h"
#include "controller/lockout.h"
#include "manifests/workload_checks.h"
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
  const auto cause = describe_blocked_pod(workload);
  return Decision{waiting, cause.empty() ? pod->name + " is not ready." : cause};
}

std::string find_unknown_id(const std::vector<std::string>& entries) {
  const auto catalog = commands::finding_catalog();
  for (const auto& entry : entries) {
    auto id = findings::id_of(entry);
    if (!std::ranges::contains(catalog, id, &findings::Description::id)) return id;
  }
  return {};
}

// Returns whether a failure in the run record could be the fault of the current template.
bool needs_operator(const Workload& workload) {
  return workload.record && workload.record->playbook != playbook::kEviction &&
         workload.record->playbook != playbook::kReload &&
         workload.status.run_revision == workload.revision();
}

// A reload cannot take over another kind of run.
bool needs_reload(const Workload& workload) {
  if (!workload.is_reloadable) return false;
  if (workload.record) return workload.record->playbook == playbook::kReload;
  return workload.has_pending_change();
}

std::vector<std::string> rejecting_pods(const Workload& workload) {
  if (!workload.history.lockout) return {};
  std::set<std::string> all;
  for (const auto& [application, pods] : workload.history.lockout->applications)
    all.insert(pods.begin(), pods.end());
  return {all.begin(), all.end()};
}

// Holds back a change that the preflight checks of its run could wrongly pass. A revert is not held.
std::optional<Decision> find_hold(const Workload& workload, const Job& job) {
  const auto& history = workload.history;
  if (!history.last_good_revision.empty() && history.last_good_revision != workload.set.revision) {
    return Decision{failed,
                    fmt::format("Revert to the last working config. Some servers reject clients "
                                "since a config change, so no other change is applied. To continue "
                                "anyway, {}.",
                                how_to_accept({actions::kLockoutRisk}))};
  }
  if (!history.baseline) return std::nullopt;
  if (const auto causes = find_lockout_causes(workload); !causes.empty()) {
    std::vector<std::string> applications;
    for (const auto& [application, pods] : history.lockout->applications)
      applications.push_back(application);
    const auto pods = rejecting_pods(workload);
    return Decision{
        failed,
        fmt::format("Revert the change to {}, or give {} the new credentials and restart it. Since "
                    "that change, {} "
                    "{} its connections, so no other change is applied. To continue anyway, {}.",
                    base::first_few(causes, 3),
                    base::first_few(applications, 3),
                    base::first_few(pods, 5),
                    pods.size() == 1 ? "rejects" : "reject",
                    how_to_accept({actions::kLockoutRisk}))};
  }

  const auto rotated =
      changed_objects(history.baseline->inputs.variables, workload.inputs.variables);
  if (rotated.empty() || workload.outdated_pods().empty() ||
      findings::Acceptances{job.accept}.mentions(manifests::kVariablesChanged.id))
    return std::nullopt;
  return Decision{
      refused,
      fmt::format(
          "Revert the change to {} or, to restart the servers with it, {}. It changes their "
          "environment variables, which any Pod that restarts will get.",
          base::first_few(rotated, 3),
          how_to_accept({manifests::kVariablesChanged.id}))};
}

Decision decide_rollout(const Workload& workload, Job job) {
  if (workload.record && !needs_operator(workload))
    job.accept.push_back("unfinished-run:" + workload.record->run);
  job.is_reload = needs_reload(workload);
  if (job.is_reload)
    return {
        rolling_out, "The servers will load the latest config and certificates.", std::move(job)};
  const auto outdated = workload.outdated_pods();
  // The applications need one of these servers before the others restart.
  job.only = rejecting_pods(workload);
  std::erase_if(job.only, [&](const auto& pod) { return !std::ranges::contains(outdated, pod); });
  // A run cannot restart any server while another that it must not touch is down.
  for (const auto& pod : workload.pods) {
    if (!job.only.empty() && !pod.is_serving() && std::ranges::contains(outdated, pod.name) &&
        !std::ranges::contains(job.only, pod.name))
      job.only.push_back(pod.name);
  }
  if (outdated.empty()) return {waiting, "Finishing the previous run.", std::move(job)};
  return {rolling_out,
          fmt::format("{} will be updated to the latest Pod template ({}).",
                      base::first_few(outdated, 5),
                      workload.set.image),
          std::move(job)};
}

bool must_evict_first(const Workload& workload, const EvictionRequest& eviction, bool has_stopped) {
  if (eviction.pod.empty() || !std::ranges::all_of(workload.pods, &platform::Pod::is_serving))
    return false;
  if (eviction.is_urgent) return true;
  // If the rollout has stopped, delay evicting an outdated Pod. It would restart with the
  // change, which the operator may want to revert first.
  const auto outdated = workload.outdated_pods();
  if (has_stopped) return !workload.has_new_files && !std::ranges::contains(outdated, eviction.pod);
  return outdated.empty() && (!workload.record || workload.record->playbook == playbook::kEviction);
}

// The eviction takes over the temporary node and the additional replicas of an unfinished run.
Decision decide_eviction(const Workload& workload, const std::string& pod, Job job) {
  job.evicted = pod;
  if (workload.record) job.accept.push_back("unfinished-run:" + workload.record->run);
  return {evicting, pod + " is being drained for eviction.", std::move(job)};
}

// Decides without regard to the health of the servers. `current` means that nothing is left to do.
Decision decide_job(const Workload& workload, const EvictionRequest& eviction, Job job) {
  const bool has_work = workload.record || workload.has_pending_change();
  const auto hold = find_hold(workload, job);
  auto stopped = hold;
  if (const auto* stop = workload.stop(); stop != nullptr && !hold && has_work)
    stopped = {stop->state, stop->reason};

  Decision next{current, fmt::format("All Pods are up to date ({}).", workload.set.image)};
  // A Pod may be unready because of a config that has since been reverted, so try the reload anyway.
  if (auto unready = find_unready_pod(workload); unready && !needs_reload(workload))
    next = *std::move(unready);
  else if (must_evict_first(workload, eviction, stopped.has_value()))
    next = decide_eviction(workload, eviction.pod, std::move(job));
  else if (!workload.leaving.empty())
    next = {waiting, fmt::format("Waiting for {} to leave.", base::first_few(workload.leaving, 5))};
  else if (has_work && !hold && (!stopped || stopped->state == refused))
    next = decide_rollout(workload, std::move(job));
  return stopped ? Decision{stopped->state, stopped->reason, next.job} : next;
}

// A Pod that has got the new template by itself is the first evidence against it.
std::optional<Decision> blame_template(const Workload& workload, const std::string& fault) {
  const auto pod = std::ranges::find_if(workload.pods, [&](const platform::Pod& one) {
    return (one.exited || is_crash_looping(one, base::wall_now())) && !one.terminating &&
           one.revision == workload.set.revision;
  });
  const auto has_old_template = [&](const platform::Pod& one) {
    return one.is_serving() && one.revision != workload.set.revision;
  };
  if (pod == workload.pods.end() || std::ranges::none_of(workload.pods, has_old_template))
    return std::nullopt;
  return Decision{
      failed,
      fmt::format(
          "Revert the change to the Pod template, if it is why {} fails. {}", pod->name, fault)};
}

// Names a setting with which the next change would escape the checks.
std::string warn_of_bypass(const Workload& workload) {
  if (workload.has_reloader())
    return "Disable the reloader, which applies config changes before they are checked. ";
  if (!accepts_lockout(workload)) return {};
  return fmt::format("Remove {} from {}, or the next change can lock out applications. ",
                     actions::kLockoutRisk,
                     platform::kAcceptAnnotation);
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

std::string how_to_accept(const std::vector<std::string>& risks) {
  return fmt::format("add {} to the annotation {}",
                     findings::value_that_accepts(risks, 3),
                     platform::kAcceptAnnotation);
}

bool has_rollout_stopped(const Workload& workload) {
  const auto state = workload.status.state;
  return workload.stop() != nullptr ||
         ((state == failed || state == refused) && workload.status.desired == workload.desired());
}

Decision decide(const Workload& workload,
                const EvictionRequest& eviction,
                const std::optional<Health>& health,
                const std::string& problem) {
  if (auto reason = workload.unmanaged_reason(); !reason.empty())
    return {waiting, std::move(reason)};
  const auto accepted = platform::accepted_risks(workload.set);
  if (const auto id = find_unknown_id(accepted); !id.empty())
    return {
        refused,
        fmt::format("Correct the unknown risk ID '{0}' in the annotation {1} or {1}-for-VERSION.",
                    id,
                    platform::kAcceptAnnotation)};

  auto next = decide_job(workload, eviction, {.accept = accepted});
  if (next.state == failed) return next;
  // A job may be the cure, so a fault counts only once that has been tried.
  if (next.job && next.state != refused && problem.empty()) return next;
  if (next.job && next.state != refused) next = {waiting, problem, next.job};

  const auto& published = workload.published;
  if (!health) {
    if (workload.is_status_fresh() && (published.state == unhealthy || published.state == failed ||
                                       (published.state == current && next.state == current)))
      return {published.state, published.reason, next.job};
    return next.state == current ? Decision{waiting, "Checking the health of the servers."} : next;
  }
  if (health->state == unhealthy)
    return blame_template(workload, health->reason)
        .value_or(Decision{unhealthy,
                           health->reason + (next.state == refused ? " Also: " + next.reason : ""),
                           next.job});
  if (next.state != current) return next;
  return {health->state,
          health->state == current ? warn_of_bypass(workload) + next.reason : health->reason};
}

}  // namespace controller
