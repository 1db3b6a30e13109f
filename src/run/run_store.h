// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/files.h"
#include "base/result.h"
#include "run/run_state.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

// State directory of natsctl: one directory per run, and the state lock, which permits one run at a
// time.
//
//   STATE/lock             held by the natsctl process that changes the cluster; released when the
//                          process exits for any reason
//   STATE/runs/20261123-071530-demo-5c0f1e/
//           journal.jsonl
//           plan.yaml      the plan at the start of the run
//           next-plan.yaml the plan that follows, if the run is a hop on a path between releases
//           report.html    written at the end
//           request        pending request of `natsctl pause`, `abort` or `rollback`
//           approval       answer to the question of --approve
namespace run {

namespace fs = std::filesystem;

class RunStore {
 public:
  explicit RunStore(fs::path directory) : directory_(std::move(directory)) {}

  // Returns $XDG_STATE_HOME/natsctl, else ~/.local/state/natsctl.
  static fs::path default_directory();

  // Creates the directory of a new run and returns the run's ID. The ID contains the time and the
  // cluster name, sorts after all earlier ones in this store (a second run within the same second
  // gets the next second) and is unique across stores. Only this user can read the directory.
  base::Result<std::string> add(const std::string& cluster, base::WallTime now);

  std::vector<std::string> runs() const;  // oldest first

  // Resolves a run ID or a unique prefix of one; an empty `id` returns the latest run.
  base::Result<std::string> find(const std::string& id) const;

  fs::path directory() const { return directory_; }

  fs::path run_directory(const std::string& run) const { return directory_ / "runs" / run; }

  fs::path journal_of(const std::string& run) const { return run_directory(run) / "journal.jsonl"; }

  fs::path plan_of(const std::string& run) const { return run_directory(run) / "plan.yaml"; }

  fs::path next_plan_of(const std::string& run) const {
    return run_directory(run) / "next-plan.yaml";
  }

  fs::path report_of(const std::string& run) const { return run_directory(run) / "report.html"; }

  // The natsctl process that holds the state lock.
  struct Holder {
    std::string description;  // "natsctl upgrade, process 4711"
    std::string run;          // the run being executed; empty if not known yet
  };

  // Acquires the state lock. If another process holds it, fails with ErrorCode::refused and
  // identifies that process.
  base::Result<base::FileLock> lock(const Holder& holder) const;

  // Updates the lock holder's description. The holder calls this once its run ID is known.
  base::Result<void> name_holder(const Holder& holder) const;

  // Returns the current holder of the state lock, or nullopt if the lock is free.
  std::optional<Holder> holder() const;

  // Returns whether a natsctl process is executing the run.
  bool is_active(const std::string& run) const;

  // File-based mailbox for an active run; see send_request(). A new request replaces the previous
  // request. Approvals use a separate file, so they cannot overwrite a request to stop. `question`
  // is the sequence number of the ApprovalRequested event.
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
  fs::path directory_;
};

}  // namespace run
