// SPDX-License-Identifier: Apache-2.0
#pragma once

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
    std::vector<std::string> arguments;  // passed to every run
    plan::fs::path state_dir;
    std::string notify_url;  // empty disables notifications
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

  // Returns whether a child process is running, whose output the next step() should read soon.
  bool is_busy() const;

  // Returns, per StatefulSet, how many Pods were evicted or deleted without being drained while
  // this replica was the leader.
  const std::map<std::string, int>& unprepared() const { return unprepared_; }

 private:
  struct Active {
    std::string stateful_set;
    std::string revision;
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
  };

  void share_evictions(const Workload& workload);
  void review_evictions(const Workload& workload);
  const platform::Pod* next_eviction(const Workload& workload) const;
  void unblock_members(Workload& workload);
  void track_members(Workload& workload);
  void mark_as_reloaded(Workload& workload);
  void release(Workload& workload);
  void check_health(Workload& workload, const std::string& reason_if_healthy);
  std::vector<std::string> command_line(const std::string& command, const Workload& workload) const;
  void reconcile(Workload& workload);
  base::Result<void> start(const Workload& workload,
                           const Job& job,
                           const std::string& evicted_uid);
  bool is_obsolete(const Workload& workload) const;
  void follow(Workload& workload);
  void finish(Workload& workload);
  void set_status(Workload& workload, platform::ControllerStatus status);
  void announce(const Workload& workload,
                const std::string& event,
                const std::string& text,
                bool is_warning);

  platform::Kubectl& kubectl_;
  Evictions& evictions_;
  const Settings settings_;
  std::optional<Active> active_;
  std::map<std::string, Attempts> attempts_;   // by StatefulSet name
  std::map<std::string, HealthWatch> health_;  // by StatefulSet name, only while it is idle
  std::map<std::string, platform::BlockedMemberWatch> blocked_;  // by Pod
  std::map<std::string, int> unprepared_;
  std::map<std::string, base::WallTime> timed_out_;  // by Pod: start of the last reported eviction
};

}  // namespace controller
