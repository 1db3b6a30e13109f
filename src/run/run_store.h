// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/files.h"
#include "base/result.h"
#include "run/run_state.h"
#include "run/state_lock.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// Manages the state directory: a directory per run, and a state lock per cluster. Runs on different
// clusters can share it.
//
//   STATE/locks/CLUSTER    held by the natsctl process that changes that cluster (state_lock.h)
//   STATE/runs/20261123-071530-demo-5c0f1e/
//           journal.jsonl
//           plan.yaml      the plan at the start of the run
//           next-plan.yaml the next run's plan, if this run installs an intermediate version
//           report.html    written at the end
//           request        pending request from `natsctl pause`, `abort` or `rollback`
//           approval       the operator's answer to an --approve prompt
//           lock           held by the process that executes the run, also between two hops
//
// Each later hop of a path (path.h) has a directory too. The report, the request and the lock belong
// to the whole path, and are in that of the first hop.
namespace run {

namespace fs = std::filesystem;

class RunStore {
 public:
  explicit RunStore(fs::path directory) : directory_(std::move(directory)) {}

  // Returns the default state directory: $XDG_STATE_HOME/natsctl, or ~/.local/state/natsctl if that
  // variable is not set.
  static fs::path default_directory();

  // Creates a directory for a new run, readable only by the current user, and returns the run ID.
  // IDs contain the time and the cluster name, and are unique across state directories. They sort
  // in creation order: if two runs start within one second, the later timestamp is advanced.
  base::Result<std::string> add(const std::string& cluster, base::WallTime now);

  // Like add(), for the next hop of the path. Requires its lock.
  base::Result<std::string> add_hop(const std::string& path);

  std::vector<std::string> runs() const;   // oldest first, with each hop
  std::vector<std::string> paths() const;  // the same without later hops: the operator's runs

  // Resolves a run ID or a unique part of one to the ID of its path; an empty `id` returns the
  // latest.
  base::Result<std::string> find(const std::string& id) const;

  fs::path directory() const { return directory_; }

  fs::path run_directory(const std::string& run) const { return directory_ / "runs" / run; }

  fs::path journal_of(const std::string& run) const { return run_directory(run) / "journal.jsonl"; }

  fs::path plan_of(const std::string& run) const { return run_directory(run) / "plan.yaml"; }

  fs::path next_plan_of(const std::string& run) const {
    return run_directory(run) / "next-plan.yaml";
  }

  fs::path report_of(const std::string& run) const { return path_directory(run) / "report.html"; }

  // Takes the state lock of a cluster. `cluster` is any text that identifies it. If another process
  // holds the lock, fails with ErrorCode::refused and identifies that process.
  base::Result<StateLock> lock(const std::string& cluster, const LockHolder& holder) const;

  // Takes the lock of the run's path, and discards any request to an earlier process. Fails like
  // lock().
  base::Result<StateLock> lock_path(const std::string& run, const std::string& holder) const;

  // Return the process that has locked the cluster, that executes exactly this hop, or that executes
  // any part of its path.
  std::optional<LockHolder> holder_of_cluster(const std::string& cluster) const;
  std::optional<LockHolder> holder_of_run(const std::string& run) const;
  std::optional<LockHolder> holder_of_path(const std::string& run) const;

  // Returns the paths that a process is executing, oldest first.
  std::vector<std::string> active_runs() const;

  // Returns whether a natsctl process is executing the run's path.
  bool is_active(const std::string& run) const;

  // Like is_active(), but also true while any process is about to start or resume a run.
  bool may_be_active(const std::string& run) const { return holder_of_run({}) || is_active(run); }

  // These methods pass control requests and approvals to an active run through files in its
  // directory. A new request replaces the previous one. Approvals use a separate file, so they
  // cannot overwrite a request to stop. `question` is the sequence number of the ApprovalRequested
  // event.
  base::Result<void> write_request(const std::string& run,
                                   ControlRequest request,
                                   const std::string& by) const;
  base::Result<void> write_approval(const std::string& run,
                                    std::uint64_t question,
                                    const std::string& by) const;
  std::optional<RequestReceived> pending_request(const std::string& run) const;
  std::optional<ApprovalGiven> pending_approval(const std::string& run,
                                                std::uint64_t question) const;
  void clear_request(const std::string& run) const;  // also clears a pending approval

 private:
  fs::path path_directory(const std::string& run) const { return run_directory(path_id_of(run)); }

  base::Result<void> create_run_directory(const std::string& run) const;
  fs::path lock_of(const std::string& cluster) const;
  std::vector<LockHolder> holders() const;

  fs::path directory_;
};

}  // namespace run
