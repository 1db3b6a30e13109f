// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/clock.h"
#include "platform/executor.h"

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace run {

// Owner of a lease: a run and the process that executes it. Two natsctl processes may execute the
// same run, from copies of a state directory.
struct LeaseOwner {
  std::string run;
  std::string process;  // PID and start time, "4711.123456"; empty: unknown
  std::string host;

  std::string text() const { return process.empty() ? run : run + "/" + process; }

  static LeaseOwner parse(const std::string& text);  // without the host
};

// Leases of this run on all nodes, which ensure that only one of several natsctl processes on
// different hosts changes the cluster. A lease contains its owner, the owner's host and its expiry
// time.
//
// All leases are released at the end of a run. If natsctl is killed, they remain until they expire.
// Before that, a lease is taken over automatically only if its process on this host is dead and its
// run is in the same state directory. Leases of runs in other state directories, or of other hosts,
// whose process may be alive, require the operator's confirmation (`take_over`).
class NodeLeases {
 public:
  using Executors = std::map<std::string, std::unique_ptr<platform::Executor>>;

  // State of a lease's owner on this host.
  enum class Holder {
    alive,
    dead,                // its run may be incomplete
    dead_and_resumable,  // its run is in this state directory and can be resumed
  };
  using OwnerState = std::function<Holder(const std::string& owner)>;

  // Lease duration: longer than a slow step between two renewals, short enough to wait for after a
  // host has failed.
  static constexpr auto kLeaseDuration = std::chrono::minutes(10);
  static constexpr auto kRenewInterval = std::chrono::minutes(1);
  // How long a renewal of the same node stays valid without another request. Its server may be down
  // during the change, and every request extends the outage.
  static constexpr auto kRenewalGrace = std::chrono::seconds(10);

  // The plan, its executors and the clock must outlive this object. `take_over`: the operator
  // confirms that the natsctl processes that left leases no longer run.
  NodeLeases(const plan::Plan& plan,
             Executors& executors,
             base::Clock& clock,
             LeaseOwner owner,
             bool take_over);

  // Acquires the leases of all nodes, or none. ErrorCode::refused lists each leased node with its
  // owner and a hint. `owner_state` returns the state of owners on this host.
  base::Result<void> take_all(const OwnerState& owner_state);

  // Acquires the lease of one node, which keep() does not renew.
  base::Result<void> take(const std::string& node, const OwnerState& owner_state);

  // Returns which other run is changing these nodes; empty: none is known. Read-only.
  std::string other_owner(const OwnerState& owner_state) const;

  // Verifies and renews the lease of a node; called before each change of it. Does nothing if the
  // same node was renewed within kRenewalGrace.
  base::Result<void> renew(const std::string& node);

  // Renews leases that are due; called during waits. Errors are ignored, because the next renew()
  // reports them before the next change. Several threads may call it at the same time, but not
  // together with another method.
  void keep();

  // Releases all leases, including those of an earlier process of this run if this process has not
  // acquired any. Also works after a cancellation.
  void release_all(const OwnerState& owner_state);

  bool held() const { return !renewed_.empty(); }

 private:
  void for_each_node(const std::vector<std::string>& nodes,
                     const std::function<void(const std::string& node)>& action) const;
  std::vector<std::string> all_nodes() const;
  std::string releasable_owner(platform::Executor& executor, const OwnerState& owner_state) const;
  base::Result<void> take_lease(platform::Executor& executor,
                                const platform::Executor::Lease& lease,
                                const OwnerState& owner_state);

  const plan::Plan& plan_;
  Executors& executors_;
  base::Clock& clock_;
  LeaseOwner owner_;
  bool take_over_;
  std::mutex keep_mutex_;
  std::map<std::string, base::Time> renewed_;  // by node
  std::string last_renewed_node_;              // the node of the last renew()
  base::Time last_renewal_{};
};

}  // namespace run
