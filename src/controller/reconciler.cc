// SPDX-License-Identifier: Apache-2.0
#include "controller/reconciler.h"

#include "actions/clients/reconnects.h"
#include "actions/common/reload_observer.h"
#include "base/contains.h"
#include "base/printable.h"
#include "base/text.h"
#include "base/wait.h"
#include "findings/acceptances.h"
#include "net/download.h"
#include "output/console.h"
#include "output/notification.h"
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
constexpr auto kNotifyTimeout = std::chrono::seconds(5);
constexpr std::size_t kMaxCauseBytes = 600;  // an Event message is limited to 1,024 bytes
constexpr const char* kEvictionsAnnotation = "natsctl/evictions";

void log_line(const std::string& stateful_set, const std::string& text) {
  const auto now = std::chrono::floor<std::chrono::seconds>(base::wall_now());
  output::print_line(
      fmt::format("{} {}: {}", base::format_time(now), stateful_set, base::printable_line(text)));
}

platform::ControllerStatus status_with(const Workload& workload, State state, std::string reason) {
  auto status = workload.status;
  status.state = state;
  status.reason = std::move(reason);
  status.desired = workload.desired();
  return status;
}

// The official chart's sidecar, which applies every config change without waiting for the checks.
bool has_reloader(const Workload& workload) {
  return std::ranges::any_of(workload.pods, [](const platform::Pod& pod) {
    return !platform::container_in(pod.object["spec"], "reloader").is_null();
  });
}

std::string how_to_accept(const std::vector<std::string>& risks) {
  return fmt::format("add {} to the annotation {}",
                     findings::value_that_accepts(risks, 3),
                     platform::kAcceptAnnotation);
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

}  // namespace

base::Result<std::vector<Workload>> Reconciler::step(Role role) {
  if (role == Role::standby) {
    active_.reset();
    health_.clear();
  }
  const bool has_ended = active_ && active_->child->read([&](const std::string& text) {
    log_line(active_->stateful_set, text);
  });

  std::vector<Workload> released;
  auto workloads = TRY(list_workloads(kubectl_, &released));
  for (const auto& workload : workloads)
    share_evictions(workload);
  if (role == Role::standby) return workloads;

  for (auto& workload : workloads) {
    TRY(examine_files(kubectl_, workload));
    review_evictions(workload);
    unblock_members(workload);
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
  std::erase_if(health_, [&](const auto& watch) {
    return std::ranges::none_of(workloads, [&](const Workload& one) {
      return one.set.name == watch.first && one.is_status_fresh();
    });
  });
  for (auto& workload : workloads) {
    if (workload.set.is_observed && (!active_ || active_->stateful_set != workload.set.name))
      reconcile(workload);
    track_members(workload);
  }
  return workloads;
}

bool Reconciler::is_busy() const {
  return has_run() ||
         std::ranges::any_of(health_, [](const auto& watch) { return watch.second.is_checking(); });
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

// Stores the members in the status, to detect Pod deletions even if no controller was running.
void Reconciler::track_members(Workload& workload) {
  auto status = workload.status;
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
  set_status(workload, status);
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
  attempts_.erase(workload.set.name);
  if (workload.set.strategy == platform::kOnDelete || workload.record) {
    const auto reason = fmt::format(
        "The label {} was removed. {}",
        platform::kControllerLabel,
        workload.record ? "A run is unfinished; complete it with `natsctl restart --outdated`."
                        : "While the update strategy is OnDelete, Pods will not be updated.");
    if (workload.status.reason != reason) announce(workload, "LabelRemoved", reason, true);
    return set_status(workload, status_with(workload, State::waiting, reason));
  }

  auto annotations = Json::object({{kEvictionsAnnotation, Json()}});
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

void Reconciler::check_health(Workload& workload, const std::string& reason_if_healthy) {
  const auto& verdict = health_[workload.set.name].update(
      [&] { return settings_.start_run(command_line("status", workload)); });
  const auto state = workload.status.state;
  if (verdict) {
    auto reason = verdict->state == State::current ? reason_if_healthy : verdict->reason;
    if (has_reloader(workload))
      reason += " Disable the reloader, which applies config changes before they are checked.";
    set_status(workload, status_with(workload, verdict->state, reason));
  } else if (!workload.is_status_fresh() ||
             (state != State::current && state != State::unhealthy)) {
    set_status(workload,
               status_with(workload, State::waiting, "Checking the health of the servers."));
  }
}

// A newer template supersedes a run, and newer files supersede a reload. So does another eviction, if
// the run's own eviction is complete, or is still pending and less urgent.
bool Reconciler::is_obsolete(const Workload& workload) const {
  const auto& uid = active_->evicted_uid;
  if (workload.set.revision != active_->revision) return true;
  if (uid.empty()) return active_->job.is_reload && workload.files != active_->files;
  const auto* next = next_eviction(workload);
  const bool stays = std::ranges::any_of(
      workload.pods, [&](const auto& pod) { return pod.uid == uid && !pod.terminating; });
  return stays ? next == nullptr || next->uid != uid
               : next != nullptr && active_->child->output().awaits_next_eviction;
}

void Reconciler::reconcile(Workload& workload) {
  const auto now = base::current_clock().now();
  const auto* evicted = next_eviction(workload);
  const auto eviction = evicted ? evictions_.pending(evicted->uid, base::wall_now()) : std::nullopt;
  const bool is_urgent = eviction && base::wall_now() - eviction->first >= evictions_.limit() / 2;
  auto [state, reason, job] = decide(workload, {eviction ? evicted->name : "", is_urgent});
  if (state != State::current) health_.erase(workload.set.name);
  if (!job) {
    attempts_[workload.set.name] = {};
    return state == State::current ? check_health(workload, reason)
                                   : set_status(workload, status_with(workload, state, reason));
  }

  auto input = workload.desired() + " " + job->evicted;
  for (const auto& pod : workload.pods)
    input += " " + pod.uid + (pod.ready ? "" : " unready");
  auto& attempts = attempts_[workload.set.name];
  // Delay the cleanup after an eviction: a new leader may have missed the drain's next request,
  // which would reuse the setup.
  const bool ends_drain =
      job->evicted.empty() && workload.record && workload.record->playbook == playbook::kEviction;
  if (attempts.input != input) attempts = {input, 0, ends_drain ? now + kFirstDelay : now};
  // The eviction will happen anyway, so draining despite the risks is better than not draining.
  const bool takes_risks = is_urgent && !job->evicted.empty() && !attempts.risks.empty();

  if (state == State::failed) set_status(workload, status_with(workload, state, reason));
  if (attempts.count == 0 && !has_rollout_stopped(workload))
    set_status(
        workload,
        active_ ? status_with(workload,
                              State::waiting,
                              "StatefulSet " + active_->stateful_set + " is being processed first.")
                : status_with(workload, state, reason));

  if (active_ || (now < attempts.due && !(takes_risks && attempts.count < kMaxUrgentAttempts)))
    return;
  if (takes_risks) {
    job->accept.insert(job->accept.end(), attempts.risks.begin(), attempts.risks.end());
    announce(workload,
             "RisksTaken",
             fmt::format("Draining {} for eviction despite these risks: {}.",
                         job->evicted,
                         findings::value_that_accepts(attempts.risks, 3)),
             true);
  }

  if (job->is_reload && attempts.needs_restart) job->accept.push_back(actions::kRestartRequired.id);
  if (const auto started =
          start(workload, *job, !evicted || job->evicted.empty() ? "" : evicted->uid);
      !started)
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
  if (!job.accept.empty()) arguments.push_back("--accept=" + base::join(job.accept, ","));

  log_line(name, "natsctl " + base::join(arguments, " "));
  auto child = TRY(settings_.start_run(std::move(arguments)));
  active_ = Active{name,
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

  auto status = workload.status;
  if (!output.run.empty()) status.run_revision = active_->revision;
  const bool is_updating =
      base::contains(workload.outdated_pods(), output.member) ||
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
  set_status(workload, status);
}

void Reconciler::finish(Workload& workload) {
  const auto& output = active_->child->output();
  auto& attempts = attempts_[workload.set.name];
  attempts.due =
      base::current_clock().now() + kFirstDelay * (1 << std::min(attempts.count, kMaxDoublings));
  attempts.risks.insert(attempts.risks.end(), output.risks.begin(), output.risks.end());
  const bool is_repeated = attempts.count++ > 0 || is_still_in_state(State::refused, workload);

  auto status = workload.status;
  if (!output.run.empty()) status.run_revision = active_->revision;
  // A slow start is not the template's fault, so the next run may take over once the Pod is ready.
  if (output.reason == run::Reason::no_progress) status.run_revision.clear();
  if (output.reason == run::Reason::succeeded) {
    if (active_->job.evicted.empty()) status.last_good_revision.clear();
    if (active_->job.is_reload) {
      status.loaded_files = active_->files;
      mark_as_reloaded(workload);
    }
    return set_status(workload, status);
  }
  if (active_->job.is_reload && base::contains(output.risks, actions::kRestartRequired.id) &&
      !std::exchange(attempts.needs_restart, true)) {
    attempts.count = 0;
    attempts.due = {};
    return;
  }

  status.desired = active_->desired;
  status.state = State::waiting;
  status.reason = base::shortened(output.text, kMaxCauseBytes);
  if (!status.reason.ends_with('.') && !status.reason.ends_with(']')) status.reason += ".";

  const bool is_refusal = has_refused(output, workload);
  // A reload is also attempted while a Pod is starting, which says nothing about the config.
  const bool is_retried = is_transient(output, workload) ||
                          (is_refusal && active_->job.is_reload &&
                           !std::ranges::all_of(workload.pods, &platform::Pod::is_serving));
  if (!active_->job.evicted.empty()) {
    if (!is_refusal && !is_retried) announce(workload, "EvictionFailed", status.reason, true);
    if (has_rollout_stopped(workload)) return;
  } else if (is_retried) {
    status.reason += " The controller will retry.";
  } else if (is_refusal && active_->job.is_reload && has_reloader(workload) &&
             !output.risks.empty()) {
    // A retry would pass, because the checks compare the config with what the servers have loaded.
    status.state = State::failed;
    status.reason += " The reloader applies this change anyway. Revert it, or " +
                     how_to_accept(output.risks) + ".";
  } else if (!is_refusal) {
    status.state = State::failed;
    if (active_->job.is_reload && base::contains(output.risks, actions::kLockoutRisk)) {
      if (status.last_good_revision.empty())
        status.last_good_revision = workload.pods.front().revision;
      status.reason += " " + output.member + " and the servers reloaded before it reject clients.";
    }
    auto risks = output.risks;
    risks.push_back("unfinished-run:" + output.run);
    status.reason += " Revert the change or, to continue anyway, " + how_to_accept(risks) + ".";
  } else if (is_repeated) {  // the first refusal may be due to a Pod that just started
    status.state = State::refused;
    status.reason += output.risks.empty()
                         ? " Fix the problem, or revert the change."
                         : " Fix the problem, or " + how_to_accept(output.risks) + ".";
    status.reason +=
        " Until then, an evicted Pod would restart with the refused change, and renewed "
        "certificates are not loaded.";
  }
  set_status(workload, status);
}

// If the patch fails, the next pass reads the previous status and decides again.
void Reconciler::set_status(Workload& workload, platform::ControllerStatus status) {
  if (workload.set.is_observed && status.desired == workload.desired())
    status.generation = workload.set.object["metadata"]["generation"].integer();
  const auto before = std::exchange(workload.status, status);
  if (before == status) return;
  const auto annotations = Json::object({{"annotations", platform::to_annotations(status)}});
  const auto patched =
      kubectl_.patch("statefulset", workload.set.name, Json::object({{"metadata", annotations}}));
  if (!patched)
    return log_line(workload.set.name, "cannot write the status: " + patched.error().what);

  if (status.state != State::waiting &&
      (status.state != before.state || status.desired != before.desired)) {
    announce(workload,
             name_of(status.state),
             status.reason,
             status.state == State::refused || status.state == State::failed ||
                 status.state == State::unhealthy);
  } else if (status.text() != before.text()) {
    log_line(workload.set.name, status.text());
  }
}

void Reconciler::announce(const Workload& workload,
                          const std::string& event,
                          const std::string& text,
                          bool is_warning) {
  const auto& set = workload.set;
  log_line(set.name, event + ". " + text);
  platform::add_event(kubectl_, set, {event, text, is_warning});

  if (settings_.notify_url.empty()) return;
  const auto name_space = set.object["metadata"]["namespace"].text();
  const auto json = Json::object(
      {{"text", output::for_chat(fmt::format("{}/{}: {}. {}", name_space, set.name, event, text))},
       {"event", event},
       {"namespace", name_space},
       {"statefulset", set.name}});
  const auto posted = net::post_json(settings_.notify_url, json.dump(), kNotifyTimeout);
  if (!posted || *posted / 100 != 2)
    log_line(set.name,
             "the notification was not delivered: " +
                 (posted ? fmt::format("HTTP status {}", *posted) : posted.error().what));
}

}  // namespace controller
