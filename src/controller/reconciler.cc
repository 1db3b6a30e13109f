// SPDX-License-Identifier: Apache-2.0
#include "controller/reconciler.h"

#include "actions/common/reload_observer.h"
#include "base/printable.h"
#include "base/shell.h"
#include "base/text.h"
#include "base/wait.h"
#include "controller/announcement.h"
#include "controller/earlier_status.h"
#include "controller/eviction_loss.h"
#include "findings/acceptances.h"
#include "platform/kubernetes/stateful_set_client.h"
#include "platform/kubernetes/template_sources.h"
#include "playbook/maintenance.h"

#include <algorithm>

#include <fmt/format.h>

namespace controller {

namespace {

using base::Json;
using State = platform::ControllerState;

// Kubernetes does not show changes in the servers' internal state, so runs are also retried with
// backoff.
constexpr auto kFirstDelay = std::chrono::seconds(10);
constexpr int kMaxDoublings = 5;       // about five minutes, like the kubelet's backoff
constexpr int kMaxUrgentAttempts = 7;  // after that, even an urgent eviction backs off
// A watch reports changes to the StatefulSets, and through their status most changes to the Pods.
// ConfigMaps and Secrets are only read in a pass.
constexpr auto kIdleInterval = std::chrono::seconds(30);
constexpr auto kStandbyInterval = std::chrono::minutes(2);
constexpr auto kActiveInterval = std::chrono::seconds(3);
constexpr auto kMaxPendingTime = std::chrono::minutes(2);  // an autoscaler adds a node within that
constexpr auto kTimeToCure = std::chrono::minutes(4);      // for a run to replace a crashing Pod
constexpr std::size_t kMaxCauseBytes = 600;  // an Event message is limited to 1,024 bytes
constexpr const char* kEvictionsAnnotation = "natsctl/evictions";

void set_state(Workload& workload, State state, std::string reason) {
  workload.status.state = state;
  workload.status.reason = std::move(reason);
  workload.status.desired = workload.desired();
}

// The run record names a failed step only if the next run could not detect the problem itself.
bool has_failed_harmlessly(const RunOutput& output, const Workload& workload) {
  return output.reason == run::Reason::step_failed && workload.record &&
         workload.record->failed_step.empty() && !output.has_recovered_server;
}

// Returns whether the run refused the change. After a takeover, a failed trial is reported as a
// failed step, which also counts as a refusal.
bool has_refused(const RunOutput& output, const Workload& workload) {
  return run::exit_code_of(output.reason) <= run::kRefused ||
         (has_failed_harmlessly(output, workload) && output.member.empty());
}

// Returns whether the run stopped without evidence against the template, so that it can be retried.
bool is_transient(const RunOutput& output, const Workload& workload) {
  using enum run::Reason;
  const auto reason = output.reason;
  if (has_failed_harmlessly(output, workload))
    return !output.member.empty() && output.risks.empty();
  return run::exit_code_of(reason) == run::kPaused || reason == locked || reason == drift ||
         reason == superseded || reason == lease_lost || reason == internal_error;
}

std::string cause_of(const RunOutput& output) {
  const auto text = base::shortened(output.text, kMaxCauseBytes);
  return text.ends_with('.') || text.ends_with(']') ? text : text + ".";
}

// Returns the verdict of a run that is not simply repeated. The remedy comes first.
History::Stop describe_stop(const RunOutput& output, const Workload& workload, bool is_reload) {
  const auto cause = cause_of(output);
  const bool blocks_evictions = std::ranges::any_of(workload.pods, [&](const auto& pod) {
    return pod.running && would_change_version(workload, pod);
  });
  const std::string blocked = blocks_evictions
                                  ? " Until then, evictions of outdated Pods are blocked, but "
                                    "`kubectl delete pod` would start them with the new image."
                                  : "";
  if (!has_refused(output, workload)) {
    auto risks = output.risks;
    risks.push_back("unfinished-run:" + output.run);
    return {State::failed,
            fmt::format("Revert the change or, to continue anyway, {}. Cause: {}{}",
                        how_to_accept(risks),
                        cause,
                        blocked)};
  }
  const auto remedy = output.risks.empty() ? "Fix the problem, or revert the change"
                                           : "Revert the change, or " + how_to_accept(output.risks);
  // A retry would pass, because the checks compare the config with what the servers have loaded.
  if (is_reload && workload.has_reloader() && !output.risks.empty())
    return {State::failed,
            fmt::format("{}. The reloader applies it anyway. Cause: {}", remedy, cause)};
  return {State::refused,
          fmt::format("{}. Cause: {}{}",
                      remedy,
                      cause,
                      blocks_evictions
                          ? blocked
                          : " Until then, an evicted Pod would restart with the refused change.")};
}

}  // namespace

base::Result<std::vector<Workload>> Reconciler::step(Role role) {
  next_pass_ = base::current_clock().now() + kActiveInterval;  // if this one fails
  if (role == Role::standby) {
    active_.reset();
    tracking_.clear();
  }
  const bool has_ended = active_ && active_->child->read([&](const std::string& text) {
    log_line(active_->stateful_set, text);
  });

  std::vector<Workload> released;
  auto workloads = TRY(list_workloads(kubectl_, &released));
  for (const auto& workload : workloads)
    share_evictions(workload);
  if (role == Role::standby) {
    schedule_next_pass(workloads, role);
    return workloads;
  }

  for (auto& workload : workloads) {
    TRY(examine_sources(kubectl_, workload));
    review_evictions(workload);
    unblock_members(workload);
    report_pending_pods(workload);
  }

  if (active_) {
    const auto own = std::ranges::find_if(
        workloads, [&](const auto& one) { return one.set.name == active_->stateful_set; });
    const bool is_wanted = own != workloads.end() && !is_obsolete(*own);
    if (is_wanted) has_ended ? finish(*own) : follow(*own);
    if (!is_wanted) log_line(active_->stateful_set, "the run is no longer needed");
    if (!is_wanted || has_ended) active_.reset();
  }

  for (auto& workload : released)
    release(workload);
  std::erase_if(tracking_, [&](const auto& entry) {
    return std::ranges::none_of(workloads,
                                [&](const Workload& one) { return one.set.name == entry.first; });
  });
  for (auto& workload : workloads) {
    if (workload.set.is_observed && (!active_ || active_->stateful_set != workload.set.name))
      reconcile(workload);
    report_crash_loop(workload);
    track_members(workload);
    publish(workload);
    if (const auto warning = tracking_[workload.set.name].renewal.take_warning(workload);
        !warning.empty())
      announce(workload, "CertificateNotLoaded", warning, true);
  }
  schedule_next_pass(workloads, role);
  return workloads;
}

void Reconciler::schedule_next_pass(const std::vector<Workload>& workloads, Role role) {
  const auto now = base::current_clock().now();
  const bool is_leader = role == Role::leader;
  next_pass_ = is_leader ? now + kIdleInterval : now + kStandbyInterval;
  for (const auto& workload : workloads) {
    const auto& tracking = tracking_[workload.set.name];
    // The StatefulSet's status does not show why a Pod is not ready, or a crash of an unready one.
    const bool is_changing = !std::ranges::all_of(workload.pods, &platform::Pod::is_serving) ||
                             !workload.leaving.empty() || tracking.renewal.is_in_progress();
    if (next_eviction(workload) != nullptr || (is_leader && is_changing))
      next_pass_ = std::min(next_pass_, now + kActiveInterval);
    if (tracking.attempts.due > now) next_pass_ = std::min(next_pass_, tracking.attempts.due);
  }
}

bool Reconciler::poll() {
  bool is_due = has_run() || base::current_clock().now() >= next_pass_;
  for (auto& [name, tracking] : tracking_)
    is_due |= tracking.health && tracking.health->poll();
  return is_due;
}

// Shares pending evictions between controller replicas through an annotation. A lost or overwritten
// update is retried in the next pass.
void Reconciler::share_evictions(const Workload& workload) {
  const auto text = workload.set.object["metadata"]["annotations"][kEvictionsAnnotation].text("{}");
  const auto stored = Json::parse(text);
  auto merged = Json::object();
  for (const auto& pod : workload.pods) {
    if (auto eviction = evictions_.merge(pod.uid, stored ? (*stored)[pod.uid] : Json());
        !eviction.is_null())
      merged.set(pod.uid, std::move(eviction));
  }
  if (merged.dump() == text) return;

  const auto annotations = Json::object(
      {{kEvictionsAnnotation, merged.fields().empty() ? Json() : Json(merged.dump())}});
  const auto patched =
      kubectl_.patch("statefulset",
                     workload.set.name,
                     Json::object({{"metadata", Json::object({{"annotations", annotations}})}}));
  if (!patched)
    log_line(workload.set.name,
             "cannot save the pending eviction requests: " + patched.error().what);
}

void Reconciler::review_evictions(const Workload& workload) {
  const auto now = base::wall_now();
  for (const auto& pod : workload.pods) {
    const auto eviction = evictions_.pending(pod.uid, now);
    if (!eviction) continue;
    const auto is_draining = eviction->is_drain ? is_on_draining_node(kubectl_, pod) : true;
    if (is_draining && !*is_draining) {
      evictions_.cancel(pod.uid, now);
    } else if (now - eviction->first >= evictions_.limit() && workload.status.prepared != pod.uid &&
               std::exchange(timed_out_[pod.name], eviction->first) != eviction->first) {
      if (const auto hold = fetch_eviction_hold(workload, pod); !hold.empty()) {
        announce(workload, "EvictionBlocked", hold, true);
        continue;
      }
      announce(
          workload,
          "EvictionTimedOut",
          fmt::format("Timed out waiting for {} to become safe to evict; allowing the eviction. {}",
                      pod.name,
                      workload.status.text()),
          true);
    }
  }
}

// Evictions from a node drain take priority over other requests, which may be forged. Otherwise the
// oldest request goes first.
const platform::Pod* Reconciler::next_eviction(const Workload& workload) const {
  const auto now = base::wall_now();
  std::map<std::tuple<bool, bool, base::WallTime>, const platform::Pod*> queue;
  for (const auto& pod : workload.pods) {
    const auto eviction = evictions_.pending(pod.uid, now);
    if (!eviction || pod.terminating) continue;
    if (has_rollout_stopped(workload) && would_change_version(workload, pod)) continue;
    // Deprioritize requests that are no longer being retried: the client is slow or gone.
    const bool is_abandoned = now - eviction->last > std::chrono::minutes(2);
    queue.emplace(std::tuple(!eviction->is_drain, is_abandoned, eviction->first), &pod);
  }
  return queue.empty() ? nullptr : queue.begin()->second;
}

// Unblocks members whose Pods cannot be created or scheduled. An active run does this for the Pod
// that it is replacing, but the temporary Pod of a paused run can also block a member.
void Reconciler::unblock_members(Workload& workload) {
  if (!workload.unmanaged_reason().empty()) return;
  for (auto& pod : workload.pods) {
    const auto rejection = blocked_[pod.name].update(kubectl_, workload.set, pod);
    if (pod.uid.empty()) pod.message = rejection;
  }
}

void Reconciler::report_pending_pods(const Workload& workload) {
  const auto now = base::current_clock().now();
  for (const auto& pod : workload.pods) {
    if (pod.running || pod.exited || pod.terminating) {
      pending_.erase(pod.name);
      continue;
    }
    auto& pending = pending_.try_emplace(pod.name, PendingPod{pod.uid, now}).first->second;
    if (pending.uid != pod.uid) pending = {pod.uid, now};
    if (now - pending.since < kMaxPendingTime || std::exchange(pending.is_reported, true)) continue;
    announce(workload,
             "PodPending",
             fmt::format("Check the Events of Pod {}. It has not started for {}: {}",
                         pod.name,
                         base::format_duration(kMaxPendingTime),
                         pod.message.empty() ? "it has not been created"
                                             : base::shortened(pod.message, kMaxCauseBytes)),
             true);
  }
}

// Health checks pause during a run, which may wait for a crashing Pod until its gates time out.
void Reconciler::report_crash_loop(Workload& workload) {
  auto& loop = tracking_[workload.set.name].crash_loop;
  const auto pod = std::ranges::find_if(
      workload.pods, [](const auto& one) { return is_crash_looping(one, base::wall_now()); });
  if (pod == workload.pods.end() || !workload.unmanaged_reason().empty()) return loop.reset();

  const auto now = base::current_clock().now();
  if (!loop || loop->desired != workload.desired()) loop = {workload.desired(), now};
  const bool is_running = active_ && active_->stateful_set == workload.set.name;
  const auto state = workload.status.state;
  if (now - loop->since < kTimeToCure || state == State::failed ||
      (state == State::unhealthy && !is_running))
    return;
  set_state(workload,
            State::unhealthy,
            fmt::format("{0}: Look for the cause in its log and its Events. Cause: {0} keeps "
                        "crashing, which holds up the rollout.",
                        pod->name));
}

// Stores the members in the status, to detect Pod deletions even if no controller was running.
void Reconciler::track_members(Workload& workload) {
  auto& status = workload.status;
  const auto* output =
      active_ && active_->stateful_set == workload.set.name ? &active_->child->output() : nullptr;
  const auto prepared = std::ranges::find(workload.pods, status.prepared, &platform::Pod::uid);
  if (prepared == workload.pods.end() || !prepared->terminating)
    status.prepared = output && output->is_ready_for_eviction ? active_->evicted_uid : "";

  const auto before = std::exchange(status.members, {});
  for (const auto& pod : workload.pods) {
    const bool is_replaced = output && active_->job.evicted.empty() && output->member == pod.name;
    if (is_replaced || !workload.unmanaged_reason().empty()) continue;
    if (pod.is_serving() && pod.uid != status.prepared) status.members[pod.uid] = pod.name;

    const auto has_left = [&](const auto& member) {
      return member.second == pod.name && (member.first != pod.uid || pod.terminating);
    };
    if (std::ranges::none_of(before, has_left)) continue;
    ++unprepared_[workload.set.name];
    announce(workload,
             "UnpreparedDisruption",
             pod.name +
                 " was evicted or deleted before natsctl had drained it. Its streams may have been "
                 "offline.",
             true);
  }
}

// Gives the template's revision to the Pods whose servers have reloaded its config.
void Reconciler::mark_as_reloaded(Workload& workload) {
  const auto labels = Json::object({{"controller-revision-hash", workload.set.revision}});
  const auto patch = Json::object({{"metadata", Json::object({{"labels", labels}})}});
  for (auto& pod : workload.pods) {
    if (!platform::differs_only_in_config(kubectl_, workload.set, pod)) continue;
    if (const auto patched = kubectl_.patch("pod", pod.name, patch))
      pod.revision = workload.set.revision;
    else
      log_line(workload.set.name, "cannot update " + pod.name + ": " + patched.error().what);
  }
  workload.has_new_files = false;
}

// Removes the status of a StatefulSet whose label was removed. Keeps a warning instead for as long as
// nothing updates the Pods, or a run has left its changes behind.
void Reconciler::release(Workload& workload) {
  if (workload.set.strategy == platform::kOnDelete || workload.record) {
    const auto reason = fmt::format(
        "{} The label {} was removed, so the controller no longer updates the Pods.",
        workload.record ? "Complete the unfinished run with `natsctl restart --outdated`."
                        : "Set the update strategy to RollingUpdate.",
        platform::kControllerLabel);
    if (workload.status.reason != reason) announce(workload, "LabelRemoved", reason, true);
    set_state(workload, State::waiting, reason);
    publish(workload);
    return;
  }

  auto annotations = Json::object({{kEvictionsAnnotation, Json()}, {kLastGoodAnnotation, Json()}});
  const auto status = platform::to_annotations({});
  for (const auto& [key, value] : status.fields())
    annotations.set(key, Json());
  const auto patched =
      kubectl_.patch("statefulset",
                     workload.set.name,
                     Json::object({{"metadata", Json::object({{"annotations", annotations}})}}));
  log_line(workload.set.name,
           patched ? "Kubernetes now manages the Pod updates"
                   : "cannot remove the status: " + patched.error().what);
}

std::optional<Health> Reconciler::check_health(const Workload& workload) {
  auto& watch = tracking_[workload.set.name].health;
  if (!workload.unmanaged_reason().empty()) {
    watch.reset();
    return std::nullopt;
  }
  if (!watch)
    watch.emplace([this, arguments = command_line("status", workload)] {
      return settings_.start_run(arguments);
    });
  return watch->update(workload);
}

// A newer template or changed inputs supersede a rollout, and any newer files a reload. Another
// eviction supersedes an eviction run, if the run's own eviction is complete, or is still pending and less urgent.
bool Reconciler::is_obsolete(const Workload& workload) const {
  const auto& uid = active_->evicted_uid;
  if (workload.set.revision != active_->template_revision) return true;
  if (uid.empty())
    return workload.revision() != active_->revision ||
           (active_->job.is_reload && workload.files != active_->files);
  const auto* next = next_eviction(workload);
  const bool stays = std::ranges::any_of(
      workload.pods, [&](const auto& pod) { return pod.uid == uid && !pod.terminating; });
  return stays ? next == nullptr || next->uid != uid
               : next != nullptr && active_->child->output().awaits_next_eviction;
}

void Reconciler::reconcile(Workload& workload) {
  auto& tracking = tracking_[workload.set.name];
  auto& attempts = tracking.attempts;
  const auto health = check_health(workload);
  track_applications(workload, health ? health->logins : LoginsByPod());
  if (!workload.stop() || (!workload.record && !workload.has_pending_change()))
    workload.history.stop.reset();

  const auto* evicted = next_eviction(workload);
  const auto eviction = evicted ? evictions_.pending(evicted->uid, base::wall_now()) : std::nullopt;
  const bool is_urgent = eviction && base::wall_now() - eviction->first >= evictions_.limit() / 2;
  const EvictionRequest request{eviction ? evicted->name : "", is_urgent};

  const auto job = decide(workload, request, health).job;
  auto input = job ? workload.desired() + " " + job->evicted : "";
  for (const auto& pod : workload.pods)
    input += " " + pod.uid + (pod.ready ? "" : " unready");
  if (attempts.input != input) {
    // Delay the cleanup after an eviction: a new leader may have missed the drain's next request,
    // which would reuse the setup.
    const bool ends_drain = job && job->evicted.empty() && workload.record &&
                            workload.record->playbook == playbook::kEviction;
    attempts = {
        input, 0, base::current_clock().now() + (ends_drain ? kFirstDelay : base::nanoseconds())};
  }

  const auto decision = decide(workload, request, health, attempts.problem);
  set_state(workload, decision.state, decision.reason);
  if (job && active_ && !has_rollout_stopped(workload))
    set_state(workload,
              State::waiting,
              "StatefulSet " + active_->stateful_set + " is being processed first.");
  // Only a check shows whether the last change has locked out an application.
  if (decision.job && !active_ && (health || !decision.job->evicted.empty()))
    start_when_due(workload, *decision.job, is_urgent);

  const bool is_next =
      (job && attempts.count == 0) || (active_ && active_->stateful_set == workload.set.name);
  if (!is_next && workload.unmanaged_reason().empty()) tracking.renewal.renew(kubectl_, workload);
}

void Reconciler::start_when_due(Workload& workload, Job job, bool is_urgent) {
  auto& tracking = tracking_[workload.set.name];
  const auto& attempts = tracking.attempts;
  const auto evicted = std::ranges::find(workload.pods, job.evicted, &platform::Pod::name);
  const bool is_due = base::current_clock().now() >= attempts.due;
  // If the eviction will happen anyway, draining despite the risks is better than not draining.
  const bool takes_risks = is_urgent && !job.evicted.empty() && !attempts.risks.empty() &&
                           (is_due || attempts.count < kMaxUrgentAttempts) &&
                           fetch_eviction_hold(workload, *evicted).empty();
  if (!is_due && !takes_risks) return;
  if (!publish(workload)) return;  // the run reads the outdated containers there
  if (takes_risks) {
    job.accept.insert(job.accept.end(), attempts.risks.begin(), attempts.risks.end());
    announce(workload,
             "RisksTaken",
             fmt::format("Draining {} for eviction despite these risks: {}.",
                         job.evicted,
                         findings::value_that_accepts(attempts.risks, 3)),
             true);
  }

  if (job.is_reload && attempts.needs_restart) job.accept.push_back(actions::kRestartRequired.id);
  tracking.health.reset();
  if (const auto started = start(workload, job, job.evicted.empty() ? "" : evicted->uid); !started)
    log_line(workload.set.name, started.error().what);
}

std::vector<std::string> Reconciler::command_line(const std::string& command,
                                                  const Workload& workload) const {
  const auto& name = workload.set.name;
  std::vector<std::string> arguments = {
      command, "--statefulset", name, "--state-dir", settings_.state_dir / "controller" / name};
  arguments.insert(arguments.end(), settings_.arguments.begin(), settings_.arguments.end());
  return arguments;
}

base::Result<void> Reconciler::start(const Workload& workload,
                                     const Job& job,
                                     const std::string& evicted_uid) {
  const auto& name = workload.set.name;
  // The StatefulSet has all that the next run needs, so only the last journal is kept.
  std::error_code failure;
  plan::fs::remove_all(settings_.state_dir / "controller" / name, failure);

  auto arguments = command_line(job.is_reload ? "reload" : "restart", workload);
  arguments.emplace_back("--yes");
  if (!job.evicted.empty())
    arguments.insert(arguments.end(), {"--by-eviction", "--only", job.evicted});
  else if (!job.is_reload)
    arguments.emplace_back("--outdated");
  if (!job.only.empty()) arguments.insert(arguments.end(), {"--only", base::join(job.only, ",")});
  if (!job.accept.empty()) arguments.push_back("--accept=" + base::join(job.accept, ","));

  log_line(name, "natsctl " + base::printed_command(arguments));
  auto child = TRY(settings_.start_run(std::move(arguments)));
  active_ = Active{name,
                   workload.revision(),
                   workload.set.revision,
                   workload.desired(),
                   workload.files,
                   job,
                   evicted_uid,
                   std::move(child)};
  return {};
}

// Updates the status from the active run. A `refused` status remains until a retry reaches its
// first server.
void Reconciler::follow(Workload& workload) {
  const auto& output = active_->child->output();
  const bool is_eviction = !active_->job.evicted.empty();
  if (is_eviction && has_rollout_stopped(workload)) return;

  auto& status = workload.status;
  if (!output.run.empty()) status.run_revision = active_->revision;
  const bool is_updating =
      std::ranges::contains(workload.outdated_pods(), output.member) ||
      ((status.state == State::rolling_out || active_->job.is_reload) &&
       std::ranges::count(workload.pods, output.member, &platform::Pod::name) > 0);
  if (const auto cause = describe_blocked_pod(workload);
      !cause.empty() && !has_rollout_stopped(workload)) {
    status.reason = cause;
  } else if (!is_eviction && is_updating) {
    status.state = State::rolling_out;
    status.reason = active_->job.is_reload
                        ? output.member + " is loading the latest config and certificates."
                        : fmt::format("{} is being updated to the latest Pod template ({}).",
                                      output.member,
                                      workload.set.image);
    status.desired = active_->desired;
    workload.history.stop.reset();
  } else if (output.awaits_next_eviction) {
    status.reason = active_->job.evicted +
                    " has rejoined. Waiting briefly for the next eviction before cleaning up.";
  } else if (!output.member.empty() && output.member == active_->job.evicted) {
    const auto pod = std::ranges::find(workload.pods, active_->evicted_uid, &platform::Pod::uid);
    status.state = State::evicting;
    status.reason =
        output.member + (pod == workload.pods.end() || pod->terminating
                             ? " was evicted. Waiting for its replacement."
                         : output.is_ready_for_eviction ? " is safe to evict."
                                                        : " is being drained for eviction.");
  }
}

// Records the result. The state is then decided anew.
void Reconciler::finish(Workload& workload) {
  const auto& output = active_->child->output();
  const auto& job = active_->job;
  auto& attempts = tracking_[workload.set.name].attempts;
  attempts.due =
      base::current_clock().now() + kFirstDelay * (1 << std::min(attempts.count, kMaxDoublings));
  attempts.risks.insert(attempts.risks.end(), output.risks.begin(), output.risks.end());
  const bool is_repeated = attempts.count++ > 0 || workload.stop() != nullptr;
  attempts.problem.clear();
  if (job.evicted.empty()) workload.history.stop.reset();

  auto& status = workload.status;
  if (!output.run.empty()) status.run_revision = active_->revision;
  // A slow start is not the template's fault, so the next run may take over once the Pod is ready.
  if (output.reason == run::Reason::no_progress) status.run_revision.clear();
  if (output.reason == run::Reason::succeeded) {
    if (!job.is_reload) return;
    status.loaded_files = active_->files;
    return mark_as_reloaded(workload);
  }
  if (job.is_reload && std::ranges::contains(output.risks, actions::kRestartRequired.id) &&
      !std::exchange(attempts.needs_restart, true)) {
    attempts.count = 0;
    attempts.due = {};
    return;
  }

  const bool is_refusal = has_refused(output, workload);
  // A reload is also attempted while a Pod is starting, which says nothing about the config.
  const bool is_retried = is_transient(output, workload) ||
                          (is_refusal && job.is_reload &&
                           !std::ranges::all_of(workload.pods, &platform::Pod::is_serving));
  attempts.problem = cause_of(output) + " The controller will retry.";
  if (!job.evicted.empty() && !is_refusal && !is_retried)
    announce(workload, "EvictionFailed", cause_of(output), true);
  if (!job.evicted.empty() || is_retried) return;

  auto stop = describe_stop(output, workload, job.is_reload);
  stop.desired = active_->desired;
  // The first refusal may be due to a Pod that has just started.
  if (stop.state == State::failed || is_repeated) workload.history.stop = std::move(stop);
}

// If the patch fails, the next pass reads the previous status and decides again.
bool Reconciler::publish(Workload& workload) {
  auto& status = workload.status;
  if (workload.set.is_observed && status.desired == workload.desired())
    status.generation = workload.set.object["metadata"]["generation"].integer();
  if (!workload.history.has_newer_format) status.history = workload.history.text();
  if (status == workload.published) return true;
  auto annotations = platform::to_annotations(status);
  if (workload.set.object["metadata"]["annotations"].find(kLastGoodAnnotation))
    annotations.set(kLastGoodAnnotation, Json());
  const auto metadata = Json::object({{"annotations", annotations}});
  const auto patched =
      kubectl_.patch("statefulset", workload.set.name, Json::object({{"metadata", metadata}}));
  if (!patched) {
    ++write_errors_;
    log_line(workload.set.name, "cannot write the status: " + patched.error().what);
    return false;
  }

  const auto before = std::exchange(workload.published, status);
  if (status.state != State::waiting &&
      (status.state != before.state ||
       (status.desired != before.desired && status.state != State::rolling_out))) {
    announce(workload,
             name_of(status.state),
             status.reason,
             status.state == State::refused || status.state == State::failed ||
                 status.state == State::unhealthy);
  } else if (status.text() != before.text()) {
    log_line(workload.set.name, status.text());
  }
  return true;
}

void Reconciler::announce(const Workload& workload,
                          const std::string& event,
                          const std::string& text,
                          bool is_warning) {
  announce_event(kubectl_, settings_.notify_url, workload.set, {event, text, is_warning});
}

}  // namespace controller
