// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "base/lease_check.h"
#include "platform/executor.h"
#include "run/event.h"
#include "run/exit_code.h"
#include "run/run_record.h"

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

// Ensures that only one natsctl process changes a cluster at a time (invariant I18), and lets any process
// finish another's run (invariant I28). Each member's RecordStore holds a copy of this document:
//
//   {"format": 2, "generation": 7, "lease": {...}, "record": {...}}
//
// The lease identifies the process that is currently making changes. The run record (run_record.h)
// outlives the lease until the run has nothing left to do. Each write is a compare-and-swap that
// increments the generation, and the highest generation wins if copies differ. A process writes
// before each step, and each change checks the lease again (platform/fence.h, base/lease_check.h).
//
// Another machine can add a request to pause or abort to the lease. The holder's next write then
// conflicts, so it reads the request, and writes the lease without it.
namespace run {

struct LeaseOwner {
  std::string run = {};
  std::string user = {};  // "alice@laptop"
  std::string host = {};
  std::string process = {};  // PID and start time: "4711.123456"
};

struct LeaseOptions {
  LeaseOwner self = {};
  // Returns whether the given LeaseOwner::process is still running on this host.
  std::function<bool(const std::string& process)> is_alive = {};
  bool take_over = false;  // the operator confirmed that the lease holder is dead
  std::function<void(const RequestReceived&)> on_request = {};  // from another machine
};

// A compare-and-swap update of the run record stored in the cluster: the record to write, and the
// record expected to be there already.
struct Claim {
  std::optional<RunRecord> record = {};       // nullopt leaves the stored record unchanged
  bool is_recorded = false;                   // the run has written its record before
  std::optional<RunRecord> predecessor = {};  // the record found during preflight
};

// Describes a conflict with another run that prevents this process from changing the cluster.
struct Conflict {
  Reason reason = Reason::locked;  // or lease_lost, or superseded
  std::string text = {};
};

// Acquires, renews and releases the lease on all cluster members. Thread-safe.
class Leases {
 public:
  static constexpr auto kDuration = std::chrono::minutes(2);
  static constexpr auto kRenewInterval = std::chrono::seconds(30);

  // Creates a lease manager without acquiring the lease. The plan, the executors and the clock must
  // outlive this object.
  Leases(const plan::Plan& plan,
         platform::Executors& executors,
         base::Clock& clock,
         LeaseOptions options);

  struct Status {
    std::optional<RunRecord> record = {};
    std::string obstacle = {};  // why the lease is unavailable; empty if it is available
  };

  // Reads the lease and the run record without modifying them. Each node stores a copy; the call
  // fails only if none of the copies can be read.
  base::Result<Status> read();

  // Acquires or renews the lease, and writes the run record to every node. Errors:
  // - ErrorCode::refused: another run conflicts with this one (see conflict()). All later calls
  //   also fail.
  // - ErrorCode::timeout: the lease cannot be read on any node, so another process may hold it.
  // - ErrorCode::io: there is no known conflict, but a node could not be updated.
  base::Result<void> hold(Claim claim);

  // Implements base::confirm_lease(), for which this object registers when it acquires the lease.
  base::Result<void> confirm(base::nanoseconds max_age);

  // Renews the lease if renewal is due, and keeps the temporary node from timing out. Called
  // periodically while the run is waiting.
  void keep();

  // Releases the lease and stores `record` as the cluster's run record. Works even if the run was
  // canceled. Returns the nodes that could not be updated; their lease will expire on its own, but
  // they keep the old run record.
  std::vector<std::string> release(const std::optional<RunRecord>& record);

  // Asks the process that holds the lease to pause or abort, and waits until it has read the request.
  // Returns the ID of its run. Fails with ErrorCode::not_found if no other process holds the lease.
  base::Result<std::string> send_request(const RequestReceived& request);

  bool is_held() const;
  std::optional<Conflict> conflict() const;

 private:
  struct Copy {
    const plan::Node* node = nullptr;
    platform::RecordStore* store = nullptr;
    std::optional<std::string> revision = {};  // nullopt if the copy must be read again
    base::Result<base::Json> document = base::Json();
    std::optional<base::Error> failure = {};               // error from the last request
    std::unique_ptr<platform::PublishedFence> fence = {};  // set once the copy has the lease
  };

  void for_each_copy(const std::function<void(Copy&)>& work);
  base::Result<Status> read_unknown_copies();
  base::Result<Status> read_all_copies();
  void deliver_request(const base::Json& lease) const;
  std::string find_obstacle(const Copy& copy) const;
  std::optional<Conflict> find_conflict(const Status& status) const;
  bool write(base::Json lease, const std::optional<RunRecord>& record);
  base::Result<void> renew();
  void publish_fences();

  const plan::Plan& plan_;
  platform::Executors& executors_;
  base::Clock& clock_;
  const LeaseOptions options_;

  mutable std::mutex mutex_;  // guards the members below
  std::vector<Copy> copies_;
  std::int64_t generation_ = 0;
  Claim claim_;
  std::optional<RunRecord> found_;  // the record before this process first wrote
  // Time of the last renewal, or nullopt if the lease is not held. Uses the wall clock, which keeps
  // advancing while a laptop sleeps.
  std::optional<base::WallTime> renewed_;
  base::WallTime confirmed_{};  // when a renewal last showed that no other run has taken over
  base::WallTime kept_alive_{};
  bool are_copies_current_ = false;
  std::optional<Conflict> conflict_;
  std::optional<base::ScopedEntry<base::LeaseCheck>> check_;
};

}  // namespace run
