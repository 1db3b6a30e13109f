// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "controller/certificate_renewal.h"
#include "controller/child_run.h"
#include "controller/decision.h"
#include "controller/evictions.h"
#include "controller/health_watch.h"
#include "platform/kubernetes/blocked_member.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace controller {

// Executes the decisions made by decide() and publishes the status of each StatefulSet. At most one
// run is active per namespace. Not thread-safe.
class Reconciler {
 public:
  struct Settings {
    std::vector<std::string> arguments = {};  // passed to every run
    plan::fs::path state_dir = {};
    std::string notify_url = {};  // empty disables notifications
    std::function<decltype(ChildRun::start)> start_run = ChildRun::start;
  };

  // Creates a Reconciler for the namespace that `kubectl` is configured to use. `kubectl` and
  // `evictions` must outlive the Reconciler.
  Reconciler(platform::Kubectl& kubectl, Evictions& evictions, Settings settings)
      : kubectl_(kubectl), evictions_(evictions), settings_(std::move(settings)) {}

  // The role of this controller replica. The leader reconciles StatefulSets, while a standby only
  // shares incoming eviction requests with the other replicas. step() runs one pass in the given
  // role and returns the workloads that it observed.
  enum class Role { leader, standby };
  base::Result<std::vector<Workload>> step(Role role = Role::leader);

  bool has_run() const { return active_.has_value(); }

  // Advances the health checks, without calling the API server. Returns whether step() is due even if
  // no StatefulSet has changed. Call this about twice a second.
  bool poll();

  // Returns how often a status could not be published.
  int write_errors() const { return write_errors_; }

  // Returns, per StatefulSet, how many Pods were evicted or deleted without being drained while
  // this replica was the leader.
  const std::map<std::string, int>& unprepared() const { return unprepared_; }

 private:
  struct Active {
    std::string stateful_set;
    std::string revision;  // see Workload::revision()
    std::string template_revision;
    std::string desired;  // see Workload::desired()
    std::string files;
    Job job;
    std::string evicted_uid;
    std::unique_ptr<ChildRun> child;
  };

  // Tracks the retries of a run for as long as Workload::desired() and the Pods
  // stay the same.
  struct Attempts {
    std::string input;
    int count = 0;
    base::Time due = {};
    std::vector<std::string> risks = {};  // risks that blocked earlier attempts
    bool needs_restart = false;           // a server could not apply the change by a reload
    std::string problem = {};             // why the last attempt is repeated
  };

  struct CrashLoop {
    std::string desired;  // a new commit may be the cure, and starts the time again
    base::Time since;
  };

  // What the leader keeps in memory about a StatefulSet.
  struct Tracking {
    Attempts attempts;
    std::optional<HealthWatch> health;  // only while it has no run
    CertificateRenewal renewal;
    std::optional<CrashLoop> crash_loop;
  };

  struct PendingPod {
    std::string uid;
    base::Time since;
    bool is_reported = false;
  };

  void share_evictions(const Workload& workload);
  void review_evictions(const Workload& workload);
  const platform::Pod* next_eviction(const Workload& workload) const;
  void unblock_members(Workload& workload);
  void report_pending_pods(const Workload& workload);
  void report_crash_loop(Workload& workload);
  void track_members(Workload& workload);
  void mark_as_reloaded(Workload& workload);
  void release(Workload& workload);
  std::optional<Health> check_health(const Workload& workload);
  std::vector<std::string> command_line(const std::string& command, const Workload& workload) const;
  void reconcile(Workload& workload);
  void start_when_due(Workload& workload, Job job, bool is_urgent);
  void schedule_next_pass(const std::vector<Workload>& workloads, Role role);
  base::Result<void> start(const Workload& workload,
                           const Job& job,
                           const std::string& evicted_uid);
  bool is_obsolete(const Workload& workload) const;
  void follow(Workload& workload);
  void finish(Workload& workload);
  bool publish(Workload& workload);
  void announce(const Workload& workload,
                const std::string& event,
                const std::string& text,
                bool is_warning);

  platform::Kubectl& kubectl_;
  Evictions& evictions_;
  const Settings settings_;
  std::optional<Active> active_;
  std::map<std::string, Tracking> tracking_;                     // by StatefulSet name
  std::map<std::string, PendingPod> pending_;                    // by Pod
  std::map<std::string, platform::BlockedMemberWatch> blocked_;  // by Pod
  std::map<std::string, int> unprepared_;
  std::map<std::string, base::WallTime> timed_out_;  // by Pod: start of the last reported eviction
  base::Time next_pass_ = {};
  int write_errors_ = 0;
};

}  // namespace controller
