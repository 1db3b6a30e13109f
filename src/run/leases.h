// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/executor.h"
#include "run/exit_code.h"
#include "run/run_record.h"

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// Of several natsctl processes, only one changes a cluster (I18), and any of them can finish the run of
// another (I28). For this, the RecordStore of each member has a copy of one document:
//
//   {"format": 1, "generation": 7, "lease": {...}, "record": {...}}
//
// The lease names the process that makes changes now. The record (run_record.h) outlives it, until the
// run has nothing left to do. Each write is a compare-and-swap and increases the generation. If copies
// differ, the one with the highest generation counts. A process writes before each change, so it learns
// of a take-over before it can do harm.
namespace run {

struct LeaseOwner {
  std::string run = {};
  std::string user = {};  // "alice@laptop"
  std::string host = {};
  std::string process = {};  // PID and start time: "4711.123456"
};

struct LeaseOptions {
  LeaseOwner self = {};
  // Returns whether this LeaseOwner::process runs on this host.
  std::function<bool(const std::string& process)> is_alive = {};
  bool take_over = false;  // the operator confirms that the owner of a fresh lease is gone
};

// What a run wants the cluster to know, and what it expects there.
struct Claim {
  std::optional<RunRecord> record = {};  // nothing: a single step, which leaves the record alone
  bool is_recorded = false;              // the run has written its record before
  std::optional<RunRecord> predecessor = {};  // the record that its review has found
};

// Why this process must not change the cluster.
struct Conflict {
  Reason reason = Reason::locked;  // or lease_lost, or superseded
  std::string text = {};
};

// Thread-safe.
class Leases {
 public:
  static constexpr auto kDuration = std::chrono::minutes(2);
  static constexpr auto kRenewInterval = std::chrono::seconds(30);
  static constexpr auto kMaxAgeAtChange = std::chrono::seconds(5);  // of the last write

  // The plan, its executors and the clock must outlive this object.
  Leases(const plan::Plan& plan,
         platform::Executors& executors,
         base::Clock& clock,
         LeaseOptions options);

  struct Status {
    std::optional<RunRecord> record = {};
    std::string obstacle = {};  // why this process could not get the lease; empty: it could
  };

  // Read-only. Fails if no store can be read.
  base::Result<Status> read();

  // Gets or renews the lease, and writes the record. Errors:
  // - ErrorCode::refused: see conflict(). All later calls fail, too.
  // - ErrorCode::timeout: no store can be read, so another process may have the lease.
  // - ErrorCode::io: no conflict is known, but a copy is outdated.
  base::Result<void> hold(Claim claim);

  // Renews the lease when that is due, and keeps the temporary node alive. Called during waits.
  void keep();

  // Gives up the lease, and leaves this record. Also works after a cancellation. Returns the nodes
  // whose copy could not be written. Their lease expires, but their record stays as it was.
  std::vector<std::string> release(const std::optional<RunRecord>& record);

  bool is_held() const;
  std::optional<Conflict> conflict() const;

 private:
  struct Copy {
    const plan::Node* node = nullptr;
    platform::RecordStore* store = nullptr;
    std::optional<std::string> revision = {};  // nothing: it has to be read
    base::Result<base::Json> document = base::Json();
    std::optional<base::Error> failure = {};  // of the last request
  };

  void for_each_copy(const std::function<void(Copy&)>& work);
  base::Result<Status> read_unknown_copies();
  std::string find_obstacle(const Copy& copy) const;
  std::optional<Conflict> find_conflict(const Status& status) const;
  bool write(base::Json lease, const std::optional<RunRecord>& record);
  base::Result<void> renew();

  const plan::Plan& plan_;
  platform::Executors& executors_;
  base::Clock& clock_;
  const LeaseOptions options_;

  mutable std::mutex mutex_;  // protects all that follows
  std::vector<Copy> copies_;
  std::int64_t generation_ = 0;
  Claim claim_;
  std::optional<RunRecord> found_;  // before this process has written
  // By the wall clock, which also advances while a laptop sleeps. Nothing: the lease is not held.
  std::optional<base::WallTime> renewed_;
  base::WallTime kept_alive_{};
  bool are_copies_current_ = false;
  std::optional<Conflict> conflict_;
};

}  // namespace run
